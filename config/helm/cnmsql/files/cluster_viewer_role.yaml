# Users who may view a namespace may view its Clusters.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-viewer
  labels:
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- apiGroups: [mysql.cnmsql.co]
  resources: [clusters, clusters/scale, clusters/status]
  verbs: [get, list, watch]
- apiGroups: [mysql.cnmsql.co]
  resources: [backups, backups/status, scheduledbackups, scheduledbackups/status, restores, restores/status]
  verbs: [get, list, watch]
- apiGroups: [mysql.cnmsql.co]
  resources: [databases, databases/status, databaseusers, databaseusers/status, imagecatalogs, clusterimagecatalogs]
  verbs: [get, list, watch]
