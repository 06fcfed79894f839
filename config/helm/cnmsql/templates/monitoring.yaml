{{- if .Values.monitoring.enabled }}
{{- range $file := list "instances_podmonitor" "operator_servicemonitor" "alerts" }}
{{- $o := $.Files.Get (printf "files/monitoring/%s.yaml" $file) | fromYaml }}
{{- if and (eq $o.kind "PodMonitor") $.Values.watchNamespaces }}
{{- $_ := set $o.spec "namespaceSelector" (dict "matchNames" $.Values.watchNamespaces) }}
{{- end }}
{{- with $base := trimSuffix "/" (default "" $.Values.monitoring.runbookBaseURL) }}
{{- range $o.spec.groups }}
{{- range .rules }}
{{- $_ := set .annotations "runbook_url" (printf "%s/%s" $base .annotations.runbook_url) }}
{{- end }}
{{- end }}
{{- end }}
---
apiVersion: {{ $o.apiVersion }}
kind: {{ $o.kind }}
metadata:
  name: cnmsql-{{ $o.metadata.name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "cnmsql.labels" $ | nindent 4 }}
    {{- with $.Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- toYaml $o.spec | replace "cnmsql-system" $.Release.Namespace | nindent 2 }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: cnmsql-dashboard
  namespace: {{ .Release.Namespace }}
  labels:
    grafana_dashboard: "1"
    {{- include "cnmsql.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
data:
  cnmsql.json: |
    {{- .Files.Get "files/monitoring/cnmsql.json" | nindent 4 }}
{{- end }}
