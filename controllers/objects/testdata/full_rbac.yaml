---
metadata:
  annotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::1:role/db
    owner: payments@example.com
  labels:
    app.kubernetes.io/managed-by: cnmsql
    mysql.cnmsql.co/cluster: c1
    mysql.cnmsql.co/instance: c1-2
    team: payments
  name: c1-2-instance
  namespace: shop
  ownerReferences:
  - apiVersion: mysql.cnmsql.co/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Cluster
    name: c1
    uid: uid-of-c1
---
metadata:
  annotations:
    owner: payments@example.com
  labels:
    app.kubernetes.io/managed-by: cnmsql
    mysql.cnmsql.co/cluster: c1
    mysql.cnmsql.co/instance: c1-2
    team: payments
  name: c1-2-instance
  namespace: shop
  ownerReferences:
  - apiVersion: mysql.cnmsql.co/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Cluster
    name: c1
    uid: uid-of-c1
rules:
- apiGroups:
  - mysql.cnmsql.co
  resourceNames:
  - c1
  resources:
  - clusters
  verbs:
  - get
  - watch
- apiGroups:
  - mysql.cnmsql.co
  resourceNames:
  - c1
  resources:
  - clusters/status
  verbs:
  - patch
- apiGroups:
  - coordination.k8s.io
  resourceNames:
  - c1-primary
  resources:
  - leases
  verbs:
  - get
  - update
  - watch
- apiGroups:
  - ""
  resourceNames:
  - c1-2
  resources:
  - pods
  verbs:
  - get
---
metadata:
  annotations:
    owner: payments@example.com
  labels:
    app.kubernetes.io/managed-by: cnmsql
    mysql.cnmsql.co/cluster: c1
    mysql.cnmsql.co/instance: c1-2
    team: payments
  name: c1-2-instance
  namespace: shop
  ownerReferences:
  - apiVersion: mysql.cnmsql.co/v1alpha1
    blockOwnerDeletion: true
    controller: true
    kind: Cluster
    name: c1
    uid: uid-of-c1
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: c1-2-instance
subjects:
- kind: ServiceAccount
  name: c1-2-instance
  namespace: shop
