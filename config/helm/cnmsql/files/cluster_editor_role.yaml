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
# A user who can create a Restore can read a Cluster's backups and replace its tables.
- apiGroups: [mysql.cnmsql.co]
  resources: [restores]
  verbs: [create, delete, deletecollection, get, list, patch, update, watch]
- apiGroups: [mysql.cnmsql.co]
  resources: [restores/status]
  verbs: [get]
# A user who can create a Database or DatabaseUser can read, change and drop the data of the namespace's Clusters.
- apiGroups: [mysql.cnmsql.co]
  resources: [databases, databaseusers, imagecatalogs]
  verbs: [create, delete, deletecollection, get, list, patch, update, watch]
- apiGroups: [mysql.cnmsql.co]
  resources: [databases/status, databaseusers/status]
  verbs: [get]
# A ClusterImageCatalog sets the images of Clusters in every namespace, so editors may only read it.
- apiGroups: [mysql.cnmsql.co]
  resources: [clusterimagecatalogs]
  verbs: [get, list, watch]
