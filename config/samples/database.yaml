# A schema with two accounts, in the Cluster of mysql_v1alpha1_cluster.yaml. Create their Secrets first:
#   kubectl create secret generic shop-passwords --from-literal=owner=... --from-literal=reader=...
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Database
metadata:
  name: shop
spec:
  cluster:
    name: demo
  characterSet: utf8mb4
  reclaimPolicy: retain # delete drops the schema and its accounts with this object
  users:
  - name: shop
    passwordSecret: {name: shop-passwords, key: owner}
    grants:
    - privileges: [ALL] # on this schema
  - name: shop_reader
    passwordSecret: {name: shop-passwords, key: reader}
    grants:
    - privileges: [SELECT, SHOW VIEW]
