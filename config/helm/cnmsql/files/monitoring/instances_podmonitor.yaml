# Scrapes every instance in all namespaces. The labels namespace, cluster and instance match those of the operator's
# metrics, because the alerts and the dashboard join on them.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: instances
spec:
  namespaceSelector:
    any: true
  selector:
    matchExpressions:
    - {key: mysql.cnmsql.co/cluster, operator: Exists}
    - {key: mysql.cnmsql.co/instance, operator: Exists}
    # These have their Cluster's own PodMonitor, or require its client certificate.
    - {key: mysql.cnmsql.co/own-scrape, operator: DoesNotExist}
  podMetricsEndpoints:
  - port: metrics
    path: /metrics
    interval: 30s
    scrapeTimeout: 10s
    relabelings:
    - {targetLabel: job, replacement: cnmsql-instance}
    - {sourceLabels: [__meta_kubernetes_pod_label_mysql_cnmsql_co_cluster], targetLabel: cluster}
    - {sourceLabels: [__meta_kubernetes_pod_label_mysql_cnmsql_co_instance], targetLabel: instance}
