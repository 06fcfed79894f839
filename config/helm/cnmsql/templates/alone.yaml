{{- /* Two operators must not manage the same Clusters. This template creates nothing. */}}
{{- range (lookup "rbac.authorization.k8s.io/v1" "ClusterRole" "" "").items }}
{{- $own := eq (dig "meta.helm.sh/release-namespace" "" (default dict .metadata.annotations)) $.Release.Namespace }}
{{- if and (not $own) (eq (dig "app.kubernetes.io/part-of" "" (default dict .metadata.labels)) "cnmsql") }}
{{- if and $.Values.watchNamespaces (eq .metadata.name "cnmsql-operator") }}
{{- fail "an operator for all namespaces is installed (ClusterRole cnmsql-operator) and also manages watchNamespaces. Uninstall it first; Clusters keep running" }}
{{- end }}
{{- if and (not $.Values.watchNamespaces) (hasSuffix "-cnmsql-operator" .metadata.name) }}
{{- fail (printf "an operator for some namespaces is installed in %s: one for all namespaces must be the only one. Uninstall it first, or set watchNamespaces" (trimSuffix "-cnmsql-operator" .metadata.name)) }}
{{- end }}
{{- end }}
{{- end }}
