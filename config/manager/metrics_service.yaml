apiVersion: v1
kind: Service
metadata:
  name: operator-metrics
  namespace: system
  labels: # for discovery by a monitoring system
    app.kubernetes.io/name: cnmsql
    app.kubernetes.io/component: operator
spec:
  selector:
    app.kubernetes.io/name: cnmsql
    app.kubernetes.io/component: operator
  ports:
  - name: metrics
    port: 8443
    targetPort: metrics
