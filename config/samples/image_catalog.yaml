# A Cluster whose image comes from a catalog. Changing the image of 8.4 updates every Cluster that uses that series.
# Changing the Cluster's series to "9.7" upgrades it. A ClusterImageCatalog has the same spec and serves all namespaces.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: ImageCatalog
metadata:
  name: mysql
spec:
  flavor: mysql
  images:
  - series: "8.4"
    image: docker.io/library/mysql:8.4
  - series: "9.7"
    image: docker.io/library/mysql:9.7
---
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: from-catalog
spec:
  instances: 3
  imageCatalogRef:
    kind: ImageCatalog
    name: mysql
    series: "8.4"
  minSyncReplicas: 1
  mysql:
    semiSync:
      enabled: true
  storage:
    size: 1Gi
