# The defaults install the same objects as config/default. values.schema.json rejects misspelled keys.

image:
  repository: cnmsql/operator
  # Default: the chart's appVersion. Instances get their instance manager from this image too.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# One replica leads, and a standby takes over within seconds. They prefer different nodes and share a disruption budget.
replicas: 2

# Namespaces to watch, which must exist. The operator has no access to others. Empty means all namespaces, and then
# this must be the only operator.
watchNamespaces: []
# With watchNamespaces: also allow reading nodes, storage classes, admission policies and ClusterImageCatalogs. Without
# that, cordoning a node does not start a switchover, missing policies are not reported, and those catalogs are unusable.
clusterReads: true

# error, info or debug.
logLevel: info
# Number of Clusters that each controller reconciles concurrently.
maxConcurrentReconciles: 8
# Number of Clusters that roll out a catalog's new image at once. The default applies to each namespace, any other
# number to all together.
maxConcurrentCatalogUpdates: 2

# Share the limits and failures of catalog updates and in-place upgrades between namespaces.
fleetWideUpgrades: false

resources:
  requests:
    cpu: 100m
    memory: 64Mi
  limits:
    memory: 512Mi
# GOMEMLIMIT, such as 400MiB. The default and the maximum are 90% of the memory limit.
goMemoryLimit: ""

nodeSelector: {}
# Added to the two tolerations that evict the operator from a failed node after 120 s, or 10 s with one replica.
tolerations: []
affinity: {}
# Empty creates a high PriorityClass that preempts no Pod.
priorityClassName: ""
podAnnotations: {}
podLabels: {}
serviceAccountAnnotations: {}

crds:
  # The CRDs are upgraded with the release and kept on uninstall, because deleting them deletes every Cluster and its
  # data. With several operators, let only one install them.
  install: true

webhook:
  # Validate and default Clusters when they are applied. Without webhooks, errors appear only in the Cluster's
  # conditions, and the label mysql.cnmsql.co/proxy injects no sidecar.
  enabled: true
  # What happens to a new or changed spec while the operator is unreachable: Fail or Ignore.
  failurePolicy: Fail
  # The kubelet's port, which firewalls of managed control planes allow. Choose another if the operator shares its IP
  # address with a kubelet, as on EKS Fargate.
  port: 10250
  # A ConfigMap with ca.crt. The webhooks then answer only clients with a certificate from that CA, so configure the API
  # server to present one first.
  clientCAConfigMap: ""

policies:
  # Install the admission policies: deletion protection, and the limits on what instances may write. See docs/topics/security.md.
  enabled: true

networkPolicy:
  # Restrict ingress to the operator. See docs/topics/security.md.
  enabled: false
  # Namespaces whose Pods may scrape the operator's metrics.
  monitoringNamespaces: [monitoring]

monitoring:
  # PodMonitor, ServiceMonitor, PrometheusRule and a Grafana dashboard; see docs/topics/monitoring.md. Needs the Prometheus
  # operator's CRDs.
  enabled: false
  # Extra labels that your Prometheus selects them by. The label release defaults to the one that an installed
  # Prometheus selects, else to kube-prometheus-stack.
  labels: {}
  # Prefix of the alerts' runbook links, which are paths in the source repository, such as
  # https://github.com/OWNER/NAME/blob/v0.1.0. A released chart sets it. Empty means the chart's home.
  runbookBaseURL: ""
