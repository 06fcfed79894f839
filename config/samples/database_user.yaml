# An account in the Cluster of mysql_v1alpha1_cluster.yaml. Create its Secret first:
#   kubectl create secret generic reports --from-literal=password=...
apiVersion: mysql.cnmsql.co/v1alpha1
kind: DatabaseUser
metadata:
  name: reports
spec:
  cluster:
    name: demo
  passwordSecret: {name: reports, key: password}
  requireTLS: ssl
  maxUserConnections: 10
  reclaimPolicy: delete # drops the account with this object
  grants:
  - privileges: [SELECT]
    on: app.*
