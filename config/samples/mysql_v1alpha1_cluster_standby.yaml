# A standby that follows the Cluster east, and that east can follow after a move. See docs/topics/second-region.md.
apiVersion: mysql.cnmsql.co/v1alpha1
kind: Cluster
metadata: {name: west}
spec:
  instances: 3
  imageName: docker.io/library/mysql:9.7
  minSyncReplicas: 1
  mysql:
    semiSync: {enabled: true}
  resources:
    limits:
      memory: 2Gi
  storage: {size: 10Gi}
  managed:
    roles:
    - name: regions
      passwordSecret: {name: regions, key: password}
      privileges:
      - privileges: [SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT]
        "on": "*.*"
      - privileges: [BACKUP_ADMIN]    # on MariaDB: SLAVE MONITOR
        "on": "*.*"
  replica: {source: east, enabled: true}
  externalClusters:
  - name: east
    connectionParameters: {host: east-rw, user: regions}
    password: {name: regions, key: password}
    sslRootCert: {name: east-trust, key: servers.crt}
