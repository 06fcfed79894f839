apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cnmsql-operator
  namespace: system
  labels:
    app.kubernetes.io/part-of: cnmsql
    app.kubernetes.io/managed-by: kustomize
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: cnmsql
      app.kubernetes.io/component: operator
  policyTypes: [Ingress]
  ingress:
  # The webhooks. A NetworkPolicy cannot select the API server, so this port is open to all. It reveals only whether a
  # submitted object is valid.
  - ports:
    - {protocol: TCP, port: webhook}
  # Prometheus: any Pod in this namespace.
  - ports:
    - {protocol: TCP, port: metrics}
    from:
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}
