{{- if .Values.crds.install }}
{{- range list "crd" "crd_backups" "crd_scheduledbackups" "crd_restores" "crd_databases" "crd_databaseusers" "crd_imagecatalogs" "crd_clusterimagecatalogs" }}
{{- $crd := $.Files.Get (printf "files/%s.yaml" .) | splitList "\n---\n" | last | fromYaml }}
{{- $_ := set $crd.metadata "labels" (include "cnmsql.labels" $ | fromYaml) }}
{{- $_ := set $crd.metadata.annotations "helm.sh/resource-policy" "keep" }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
