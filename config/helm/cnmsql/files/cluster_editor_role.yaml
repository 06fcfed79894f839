# Users who may edit a namespace may edit its Clusters and request a switchover, which writes to the status.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-editor
  labels:
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
- apiGroups: [mysql.cnmsql.co]
  resources: [clusters]
  verbs: [create, delete, deletecollection, get, list, patch, update, watch]
- apiGroups: [mysql.cnmsql.co]
  resources: [clusters/scale]
  verbs: [get, patch, update]
- apiGroups: [mysql.cnmsql.co]
  resources: [clusters/status]
  verbs: [get, patch, update]
# A user who can create a Backup can copy a Cluster's data to any store.
- apiGroups: [mysql.cnmsql.co]
  resources: [backups, scheduledbackups]
  verbs: [create, delete, deletecollection, get, list, patch, update, watch]
- apiGroups: [mysql.cnmsql.co]
  resources: [backups/status, scheduledbackups/status]
  verbs: [get]
