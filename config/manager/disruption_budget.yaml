apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: operator
  namespace: system
spec:
  maxUnavailable: 1
  # An operator that is not Ready must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: cnmsql
      app.kubernetes.io/component: operator
