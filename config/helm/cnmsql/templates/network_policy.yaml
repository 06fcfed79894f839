{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: cnmsql-operator
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "cnmsql.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "cnmsql.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  {{- if .Values.webhook.enabled }}
  # A NetworkPolicy cannot select the API server.
  - ports:
    - {protocol: TCP, port: webhook}
  {{- end }}
  - ports:
    - {protocol: TCP, port: metrics}
    from:
    {{- range .Values.networkPolicy.monitoringNamespaces }}
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: {{ . }}}
    {{- end }}
{{- end }}
