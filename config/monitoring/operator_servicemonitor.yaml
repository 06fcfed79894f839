# The names below include the prefix and namespace of config/operator: change them together.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: operator
spec:
  namespaceSelector:
    matchNames: [cnmsql-system]
  selector:
    matchLabels:
      app.kubernetes.io/name: cnmsql
      app.kubernetes.io/component: operator
  endpoints:
  - port: metrics
    scheme: https
    path: /metrics
    interval: 30s
    scrapeTimeout: 10s
    honorLabels: true # namespace, cluster and instance describe the metric's subject, not the operator's Pod
    tlsConfig:
      serverName: cnmsql-operator-metrics.cnmsql-system.svc
      ca:
        secret:
          name: cnmsql-operator-metrics-tls # issued by cert-manager, see config/certmanager
          key: ca.crt
    relabelings:
    - {targetLabel: job, replacement: cnmsql-operator}
