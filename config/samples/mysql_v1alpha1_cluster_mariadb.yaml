# Three MariaDB instances with semi-sync: a commit returns only once a replica has it too. MariaDB always waits for
# exactly one replica.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata:
  name: demo
spec:
  flavor: mariadb
  instances: 3
  imageName: docker.io/library/mariadb:11.8
  minSyncReplicas: 1
  mysql:
    semiSync:
      enabled: true
    # Small settings for a laptop. In production, remove these and set resources.limits.memory.
    parameters:
      innodb_buffer_pool_size: 64M
      innodb_log_file_size: 32M
      max_connections: "100"
      table_open_cache: "200"
  storage:
    size: 1Gi
  resources:
    requests:
      cpu: 50m
      memory: 256Mi
