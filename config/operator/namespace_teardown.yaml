# Optional. The operator annotates a terminating Namespace once a Cluster's Pods have stopped, so that Kubernetes continues
# the deletion at once. This is not in the main ClusterRole: it would let a namespaced operator change Pod Security labels.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: operator-namespace-teardown
rules:
- apiGroups: [""]
  resources: [namespaces]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: operator-namespace-teardown
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: operator-namespace-teardown
subjects:
- kind: ServiceAccount
  name: operator
  namespace: system
