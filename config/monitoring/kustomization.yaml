# For the Prometheus operator and Grafana's dashboard sidecar; see docs/monitoring.md. Not part of config/default, because
# it needs the monitoring.coreos.com CRDs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: cnmsql-system
namePrefix: cnmsql-
resources:
- instances_podmonitor.yaml
- operator_servicemonitor.yaml
- alerts.yaml
configMapGenerator:
- name: dashboard
  files: [cnmsql.json]
  options:
    disableNameSuffixHash: true
    labels:
      grafana_dashboard: "1"
labels:
- pairs:
    app.kubernetes.io/part-of: cnmsql
    app.kubernetes.io/managed-by: kustomize
