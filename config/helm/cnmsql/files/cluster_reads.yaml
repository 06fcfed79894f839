# What can only be read of the whole Kubernetes cluster, since it is in no namespace. The operator works without it, and
# then does without: nodes, to give the primary's role away before a node is drained; storage classes, to say why a volume
# is not made; policies, to warn when those that limit instances are missing.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: operator-cluster-reads
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [list]
- apiGroups: [admissionregistration.k8s.io]
  resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
  verbs: [list]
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
