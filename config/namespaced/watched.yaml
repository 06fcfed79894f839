# The operator's permissions in each watched namespace. Each operator has its own ClusterRole, prefixed with its
# namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cnmsql-operator
  namespace: shop
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cnmsql-shop-cnmsql-operator
subjects:
- kind: ServiceAccount
  name: cnmsql-operator
  namespace: cnmsql-shop
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cnmsql-operator
  namespace: till
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: cnmsql-shop-cnmsql-operator
subjects:
- kind: ServiceAccount
  name: cnmsql-operator
  namespace: cnmsql-shop
