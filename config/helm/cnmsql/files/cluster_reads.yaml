# Optional read access to cluster-scoped resources: nodes, to switch over before a drain; storage classes, to explain
# why a PVC is not bound; persistent volumes, to check that a changed Pod can be scheduled; admission policies, to warn
# when those that restrict instances are missing; and ClusterImageCatalogs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: operator-cluster-reads
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [list]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [list]
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
  verbs: [list]
- apiGroups: [mysql.cnmsql.co]
  resources: [clusterimagecatalogs]
  verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: operator-cluster-reads
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: operator-cluster-reads
subjects:
- kind: ServiceAccount
  name: operator
  namespace: system
