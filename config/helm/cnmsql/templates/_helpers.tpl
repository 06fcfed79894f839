{{/* Names do not depend on the release's name, so Helm rejects a second release in the same namespace. With
watchNamespaces, the names of cluster-scoped objects start with the operator's namespace. */}}
{{- define "cnmsql.prefix" -}}
{{- if .Values.watchNamespaces }}{{ .Release.Namespace }}-{{ end }}cnmsql-
{{- end }}

{{- define "cnmsql.labels" -}}
app.kubernetes.io/part-of: cnmsql
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end }}

{{/* The selector of the operator's Pods. */}}
{{- define "cnmsql.selector" -}}
app.kubernetes.io/name: cnmsql
app.kubernetes.io/component: operator
{{- end }}

{{- define "cnmsql.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* The selector of the watched namespaces. */}}
{{- define "cnmsql.namespaces" -}}
matchExpressions:
- key: kubernetes.io/metadata.name
  operator: In
  values: {{ toYaml .Values.watchNamespaces | nindent 2 }}
{{- end }}

{{/* The operator's resources. A CPU limit below the default request lowers it, or the Deployment would be invalid. */}}
{{- define "cnmsql.resources" -}}
{{- $resources := deepCopy (.Values.resources | default dict) }}
{{- $limit := toString ($resources.limits).cpu }}
{{- $millicores := mulf (trimSuffix "m" $limit) (ternary 1 1000 (hasSuffix "m" $limit)) }}
{{- if and (eq (toString ($resources.requests).cpu) "100m") (gt $millicores 0.0) (lt $millicores 100.0) }}
{{- $_ := set $resources.requests "cpu" $resources.limits.cpu }}
{{- end }}
{{- toYaml $resources }}
{{- end }}
