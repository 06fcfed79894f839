# A valid Cluster, and changes to it that must each be refused, with the field and the remedy in the message.
# The unit tests check the schema and the webhook against it, and controllers/internal/testing/admission an API server.
works:
  apiVersion: mysql.cnmsql.co/v1alpha1
  kind: Cluster
  metadata: {name: shop}
  spec:
    instances: 3
    imageName: mysql:9.7
    storage: {size: 10Gi}
changes:
- {name: no spec at all, change: {spec: null}, says: [spec]}
- {name: an unknown flavor, change: {spec: {flavor: oracle}}, says: [spec.flavor, mysql]}
- {name: another spelling of a flavor, change: {spec: {flavor: MySQL}}, says: [spec.flavor]}
- {name: an unknown field, change: {spec: {replicas: 3}}, says: [replicas]}
- {name: an unknown field deep inside, change: {spec: {mysql: {semiSync: {enable: true}}}}, says: [enable]}
- {name: a field of another operator, change: {spec: {walStorage: {size: 1Gi}}}, says: [walStorage]}
- {name: a backup that is not there yet, change: {spec: {backup: {retentionPolicy: 30d}}}, says: [backup]}
- {name: another replication, change: {spec: {replication: {mode: galera}}}, says: [spec.replication.mode, async]}

- {name: a group of MariaDB, change: {spec: {replication: {mode: groupReplication}, flavor: mariadb, imageName: "mariadb:11.8"}}, says: [spec.flavor, Group Replication needs MySQL]}
- {name: a group of old servers, change: {spec: {replication: {mode: groupReplication}, imageName: "mysql:8.0.28"}}, says: [spec.imageName, use 8.0.29 or later]}
- {name: a group of ten, change: {spec: {replication: {mode: groupReplication}, instances: 10}}, says: [spec.instances, use 9 or fewer]}
- {name: a group with semi-sync, change: {spec: {replication: {mode: groupReplication}, minSyncReplicas: 1, mysql: {semiSync: {enabled: true}}}}, says: [spec.mysql.semiSync.enabled, spec.minSyncReplicas, remove]}
- {name: a group that logs statements, change: {spec: {replication: {mode: groupReplication}, mysql: {binlogFormat: MIXED}}}, says: [spec.mysql.binlogFormat, set it to ROW]}
- {name: a group that bootstraps itself, change: {spec: {replication: {mode: groupReplication}, mysql: {parameters: {group_replication_bootstrap_group: "ON"}}}}, says: ["spec.mysql.parameters[group_replication_bootstrap_group]"]}
- {name: a group name that is no UUID, change: {spec: {replication: {mode: groupReplication, groupReplication: {groupName: shop}}}}, says: [spec.replication.groupReplication.groupName, uuidgen]}
- {name: an unknown consistency, change: {spec: {replication: {mode: groupReplication, groupReplication: {consistency: STRONG}}}}, says: [spec.replication.groupReplication.consistency, BEFORE_AND_AFTER]}
- {name: group settings without the mode, change: {spec: {replication: {groupReplication: {consistency: AFTER}}}}, says: [spec.replication.groupReplication, needs the mode groupReplication]}

- {name: no instances, change: {spec: {instances: 0}}, says: [spec.instances, "1"]}
- {name: fewer than none, change: {spec: {instances: -1}}, says: [spec.instances]}
- {name: too many instances, change: {spec: {instances: 101}}, says: [spec.instances, "100"]}
- {name: half an instance, change: {spec: {instances: 1.5}}, says: [spec.instances, integer]}
- {name: instances as a text, change: {spec: {instances: "3"}}, says: [spec.instances, integer]}
- {name: more instances than a number holds, change: {spec: {instances: 99999999999}}, says: [spec.instances]}

- {name: every instance must acknowledge, change: {spec: {minSyncReplicas: 3}}, says: [minSyncReplicas must be below instances]}
- {name: a negative number of ackers, change: {spec: {minSyncReplicas: -1}}, says: [spec.minSyncReplicas]}
- {name: the least above the most, change: {spec: {minSyncReplicas: 2, maxSyncReplicas: 1}}, says: [minSyncReplicas must not exceed maxSyncReplicas]}
- {name: as many as there are, change: {spec: {maxSyncReplicas: 3}}, says: [maxSyncReplicas must be below instances]}
- {name: semi-sync without ackers, change: {spec: {mysql: {semiSync: {enabled: true}}}}, says: [minSyncReplicas]}
- {name: semi-sync in a Cluster of one, change: {spec: {instances: 1, minSyncReplicas: 1, mysql: {semiSync: {enabled: true}}}}, says: [minSyncReplicas must be below instances]}
- {name: a durability that there is not, change: {spec: {minSyncReplicas: 1, mysql: {semiSync: {enabled: true, dataDurability: always}}}}, says: [spec.mysql.semiSync.dataDurability, preferred]}
- {name: a wait of a moment, change: {spec: {minSyncReplicas: 1, mysql: {semiSync: {enabled: true, timeoutMillis: 1}}}}, says: [spec.mysql.semiSync.timeoutMillis, "100"]}
- {name: no lease among three, change: {spec: {enablePrimaryLease: false}}, says: ["enablePrimaryLease: false is for a single instance"]}

- {name: a server of long ago, change: {spec: {imageName: "mysql:5.7"}}, says: [spec.imageName, "5.7"]}
- {name: MariaDB, change: {spec: {imageName: "registry.example.com/mariadb:11.4"}}, says: [spec.imageName, MariaDB]}
- {name: a parameter that the version lacks, change: {spec: {imageName: "mysql:8.4", mysql: {parameters: {expire_logs_days: "7"}}}}, says: ["spec.mysql.parameters[expire_logs_days]", "8.4"]}
- {name: an option in a file that the version lacks, change: {spec: {imageName: "percona/percona-server:8.4.6-6.1", mysql: {additionalConfigFiles: {a.cnf: "[mysqld]\nexpire_logs_days=7\n"}}}}, says: ["spec.mysql.additionalConfigFiles[a.cnf]", "8.4"]}
- {name: an image by its web page, change: {spec: {imageName: "https://hub.docker.com/_/mysql"}}, says: [spec.imageName, "without https://"]}
- {name: a managed parameter, change: {spec: {mysql: {parameters: {gtid_mode: "OFF"}}}}, says: ["spec.mysql.parameters[gtid_mode]"]}
- {name: with dashes, change: {spec: {mysql: {parameters: {gtid-mode: "OFF"}}}}, says: ["spec.mysql.parameters[gtid-mode]"]}
- {name: in capitals, change: {spec: {mysql: {parameters: {SUPER_READ_ONLY: "OFF"}}}}, says: ["spec.mysql.parameters[SUPER_READ_ONLY]"]}
- {name: loosely, change: {spec: {mysql: {parameters: {loose_server_id: "7"}}}}, says: ["spec.mysql.parameters[loose_server_id]"]}
- {name: loosely and with dashes, change: {spec: {mysql: {parameters: {loose-server-id: "7"}}}}, says: ["spec.mysql.parameters[loose-server-id]"]}
- {name: its opposite, change: {spec: {mysql: {parameters: {skip-log-bin: ""}}}}, says: ["spec.mysql.parameters[skip-log-bin]"]}
- {name: its maximum, change: {spec: {mysql: {parameters: {maximum-server-id: "7"}}}}, says: ["spec.mysql.parameters[maximum-server-id]"]}
- {name: disabled, change: {spec: {mysql: {parameters: {disable_log_bin: ""}}}}, says: ["spec.mysql.parameters[disable_log_bin]"]}
- {name: where the data are, change: {spec: {mysql: {parameters: {datadir: /tmp}}}}, says: ["spec.mysql.parameters[datadir]"]}
- {name: where the relay logs are, change: {spec: {mysql: {parameters: {relay_log: x}}}}, says: ["spec.mysql.parameters[relay_log]"]}
- {name: what keeps a relay log after a crash, change: {spec: {mysql: {parameters: {relay_log_recovery: "ON"}}}}, says: ["spec.mysql.parameters[relay_log_recovery]"]}
- {name: whom replicas are, change: {spec: {mysql: {parameters: {report_host: x}}}}, says: ["spec.mysql.parameters[report_host]"]}
- {name: what semi-sync waits for, change: {spec: {mysql: {parameters: {rpl_semi_sync_source_wait_for_replica_count: "0"}}}}, says: ["spec.mysql.parameters[rpl_semi_sync_source_wait_for_replica_count]"]}
- {name: its former name, change: {spec: {mysql: {parameters: {rpl_semi_sync_master_enabled: "OFF"}}}}, says: ["spec.mysql.parameters[rpl_semi_sync_master_enabled]"]}
- {name: which socket, change: {spec: {mysql: {parameters: {socket: /tmp/x}}}}, says: ["spec.mysql.parameters[socket]"]}
- {name: no passwords at all, change: {spec: {mysql: {parameters: {skip_grant_tables: ""}}}}, says: ["spec.mysql.parameters[skip_grant_tables]"]}
- {name: no network, change: {spec: {mysql: {parameters: {skip-networking: ""}}}}, says: ["spec.mysql.parameters[skip-networking]"]}
- {name: another certificate, change: {spec: {mysql: {parameters: {ssl_cert: /tmp/x}}}}, says: ["spec.mysql.parameters[ssl_cert]"]}
- {name: no TLS, change: {spec: {mysql: {parameters: {tls_version: ""}}}}, says: ["spec.mysql.parameters[tls_version]", TLSv1.3]}
- {name: sessions that write nothing, change: {spec: {mysql: {parameters: {transaction_read_only: "ON"}}}}, says: ["spec.mysql.parameters[transaction_read_only]", remove it]}
- {name: tables of an engine that is disabled, change: {spec: {mysql: {parameters: {default_storage_engine: MyISAM}}}}, says: ["spec.mysql.parameters[default_storage_engine]", InnoDB]}
- {name: replicas that take small events alone, change: {spec: {mysql: {parameters: {replica_max_allowed_packet: "1024"}}}}, says: ["spec.mysql.parameters[replica_max_allowed_packet]", 1G]}
- {name: one connection at a time, change: {spec: {mysql: {parameters: {thread_handling: no-threads}}}}, says: ["spec.mysql.parameters[thread_handling]"]}
- {name: a buffer pool in percent, change: {spec: {mysql: {parameters: {innodb_buffer_pool_size: 80%}}}}, says: ["spec.mysql.parameters[innodb_buffer_pool_size]", use a whole number]}
- {name: a line within a value, change: {spec: {mysql: {parameters: {max_connections: "100\nserver_id=7"}}}}, says: ["spec.mysql.parameters[max_connections]"]}
- {name: a line within a name, change: {spec: {mysql: {parameters: {"max_connections=1\nserver_id": "7"}}}}, says: [spec.mysql.parameters]}
- {name: a section as a name, change: {spec: {mysql: {parameters: {"[client]": ""}}}}, says: [spec.mysql.parameters]}
- {name: a parameter without a name, change: {spec: {mysql: {parameters: {"": "1"}}}}, says: [spec.mysql.parameters]}
- {name: a list as a value, change: {spec: {mysql: {parameters: {sql_mode: [ANSI]}}}}, says: [spec.mysql.parameters, sql_mode]}
- {name: a plugin as a parameter, change: {spec: {mysql: {parameters: {plugin_load_add: auth_socket.so}}}}, says: [spec.mysql.plugins]}
- {name: a plugin with a path, change: {spec: {mysql: {plugins: [/tmp/x.so]}}}, says: ["spec.mysql.plugins[0]", without a path]}
- {name: two plugins in one item, change: {spec: {mysql: {plugins: ["a.so;b.so"]}}}, says: ["spec.mysql.plugins[0]", one library per item]}
- {name: a component as a plugin, change: {spec: {mysql: {plugins: [component_validate_password]}}}, says: [spec.mysql.components]}
- {name: a component with a quote, change: {spec: {mysql: {components: ["component_x'"]}}}, says: ["spec.mysql.components[0]"]}
- {name: one parameter in two spellings, change: {spec: {mysql: {parameters: {max_connections: "1", max-connections: "2"}}}}, says: [spec.mysql.parameters]}
- {name: a binary log of statements in small letters, change: {spec: {mysql: {binlogFormat: row}}}, says: [spec.mysql.binlogFormat, ROW]}
- {name: a file of another ending, change: {spec: {mysql: {additionalConfigFiles: {a.txt: ""}}}}, says: ["spec.mysql.additionalConfigFiles[a.txt]", .cnf]}
- {name: a file elsewhere, change: {spec: {mysql: {additionalConfigFiles: {../a.cnf: ""}}}}, says: [spec.mysql.additionalConfigFiles]}
- {name: a managed parameter in a file, change: {spec: {mysql: {additionalConfigFiles: {a.cnf: "[mysqld]\nServer-ID = 7\n"}}}}, says: ["spec.mysql.additionalConfigFiles[a.cnf]"]}
- {name: a managed parameter in the section of an engine, change: {spec: {mysql: {additionalConfigFiles: {a.cnf: "[mysql_cluster]\nbinlog_ignore_db=app\n"}}}}, says: ["spec.mysql.additionalConfigFiles[a.cnf]", binlog_ignore_db]}
- {name: a file that includes another, change: {spec: {mysql: {additionalConfigFiles: {a.cnf: "!include /tmp/x\n"}}}}, says: ["spec.mysql.additionalConfigFiles[a.cnf]"]}

- {name: no storage, change: {spec: {storage: null}}, says: [spec.storage]}
- {name: storage without a size, change: {spec: {storage: {size: null}}}, says: [spec.storage.size]}
- {name: a volume of nothing, change: {spec: {storage: {size: "0"}}}, says: [size must be above zero]}
- {name: a volume of less than nothing, change: {spec: {storage: {size: -1Gi}}}, says: [size must be above zero]}
- {name: a size in words, change: {spec: {storage: {size: large}}}, says: [spec.storage.size]}
- {name: a size in another unit, change: {spec: {storage: {size: 10GB}}}, says: [spec.storage.size]}
- {name: a size that is no text, change: {spec: {storage: {size: [10Gi]}}}, says: [spec.storage.size]}
- {name: a volume of ten bytes, change: {spec: {storage: {size: "10"}}}, says: [spec.storage.size, "add a unit"]}
- {name: a read-only volume, change: {spec: {storage: {pvcTemplate: {accessModes: [ReadOnlyMany]}}}}, says: [spec.storage.pvcTemplate.accessModes, use ReadWriteOnce]}
- {name: a volume for one and for many, change: {spec: {storage: {pvcTemplate: {accessModes: [ReadWriteOncePod, ReadWriteMany]}}}}, says: [spec.storage.pvcTemplate.accessModes, cannot be combined]}
- {name: a volume for all, change: {spec: {storage: {pvcTemplate: {volumeName: pv1}}}}, says: [spec.storage.pvcTemplate.volumeName]}
- {name: a volume without a file system, change: {spec: {storage: {pvcTemplate: {volumeMode: Block}}}}, says: [spec.storage.pvcTemplate.volumeMode]}
- {name: a volume that no label chooses, change: {spec: {storage: {pvcTemplate: {selector: {matchExpressions: [{key: disk, operator: Is, values: [fast]}]}}}}}, says: ["spec.storage.pvcTemplate.selector.matchExpressions[0].operator"]}
- {name: a copy of another volume, change: {spec: {storage: {pvcTemplate: {dataSource: {kind: PersistentVolumeClaim, name: a}}}}}, says: [spec.storage.pvcTemplate.dataSource, volumes must start empty]}
- {name: binary logs on nothing, change: {spec: {binlogStorage: {size: "0"}}}, says: [size must be above zero]}

- {name: the server's own database, change: {spec: {bootstrap: {initdb: {database: MySQL}}}}, says: ["reserved for a system schema"]}
- {name: the database of the heartbeat, change: {spec: {bootstrap: {initdb: {database: heartbeat}}}}, says: ["reserved for a system schema"]}
- {name: a long database, change: {spec: {bootstrap: {initdb: {database: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}}}}, says: [spec.bootstrap.initdb.database, "64"]}
- {name: an emoji as a database, change: {spec: {bootstrap: {initdb: {database: shop😀}}}}, says: [spec.bootstrap.initdb.database, emoji]}
- {name: root as the owner, change: {spec: {bootstrap: {initdb: {owner: Root}}}}, says: [reserved by MySQL or the operator]}
- {name: the operator's account as the owner, change: {spec: {bootstrap: {initdb: {owner: cnmsql_control}}}}, says: [reserved by MySQL or the operator]}
- {name: a database called like root without an owner, change: {spec: {bootstrap: {initdb: {database: root}}}}, says: [spec.bootstrap.initdb.owner, set owner]}
- {name: a database called like the operator's account without an owner, change: {spec: {bootstrap: {initdb: {database: cnmsql_x}}}}, says: [spec.bootstrap.initdb.owner, set owner]}
- {name: an account of the server that there is not yet as the owner, change: {spec: {bootstrap: {initdb: {owner: mysql.next}}}}, says: [reserved by MySQL or the operator]}
- {name: an empty statement, change: {spec: {bootstrap: {initdb: {postInitSQL: ["CREATE TABLE app.t (i int)", ""]}}}}, says: ["spec.bootstrap.initdb.postInitSQL[1]", remove it]}
- {name: a collation of another character set, change: {spec: {bootstrap: {initdb: {characterSet: utf8mb4, collation: latin1_swedish_ci}}}}, says: [spec.bootstrap.initdb.collation, correct or remove one of them]}
- {name: a long owner, change: {spec: {bootstrap: {initdb: {owner: ooooooooooooooooooooooooooooooooo}}}}, says: [spec.bootstrap.initdb.owner, "32"]}
- {name: a character set with a blank, change: {spec: {bootstrap: {initdb: {characterSet: "utf8 mb4"}}}}, says: [spec.bootstrap.initdb.characterSet]}
- {name: a character set that there is not, change: {spec: {bootstrap: {initdb: {characterSet: utf9}}}}, says: [spec.bootstrap.initdb.characterSet, utf8mb4]}
- {name: a collation as a character set, change: {spec: {bootstrap: {initdb: {characterSet: utf8mb4_bin}}}}, says: [spec.bootstrap.initdb.characterSet, utf8mb4]}
- {name: a character set as a collation, change: {spec: {bootstrap: {initdb: {collation: utf8mb4}}}}, says: [spec.bootstrap.initdb.collation, utf8mb4_0900_ai_ci]}
- {name: a collation that is SQL, change: {spec: {bootstrap: {initdb: {collation: "x; DROP TABLE y"}}}}, says: [spec.bootstrap.initdb.collation]}
- {name: the owner's Secret is root's, change: {spec: {bootstrap: {initdb: {secret: {name: shop-root}}}}}, says: [spec.bootstrap.initdb.secret.name, use another Secret]}
- {name: root's Secret is replication's, change: {spec: {rootPasswordSecret: {name: shop-replication}}}, says: [spec.rootPasswordSecret.name, use another Secret]}
- {name: a Secret without a name, change: {spec: {rootPasswordSecret: {name: ""}}}, says: [spec.rootPasswordSecret]}
- {name: a Secret in capitals, change: {spec: {rootPasswordSecret: {name: Secret_1}}}, says: [spec.rootPasswordSecret.name]}
- {name: a recovery that is not there yet, change: {spec: {bootstrap: {recovery: {source: x}}}}, says: [recovery]}

- {name: an image with a blank, change: {spec: {imageName: "mysql 9.7"}}, says: [spec.imageName]}
- {name: a way of pulling that there is not, change: {spec: {imagePullPolicy: Sometimes}}, says: [spec.imagePullPolicy, IfNotPresent]}
- {name: a pull Secret without a name, change: {spec: {imagePullSecrets: [{}]}}, says: ["spec.imagePullSecrets[0].name"]}
- {name: a variable of the operator, change: {spec: {env: [{name: CNMSQL_CLUSTER, value: x}]}}, says: [CNMSQL_ or MYSQL]}
- {name: a password as a variable, change: {spec: {env: [{name: MYSQL_ROOT_PASSWORD, value: x}]}}, says: [CNMSQL_ or MYSQL]}
- {name: one variable twice, change: {spec: {env: [{name: TZ, value: a}, {name: TZ, value: b}]}}, says: ["spec.env[1]"]}
- {name: a variable without a name, change: {spec: {env: [{value: a}]}}, says: ["spec.env[0]"]}
- {name: a request above the limit, change: {spec: {resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}}}, says: ["spec.resources.requests[memory]"]}
- {name: memory in thousandths of bytes, change: {spec: {resources: {limits: {memory: 512m}}}}, says: ["spec.resources.limits[memory]", add a unit]}
- {name: a resource in another spelling, change: {spec: {resources: {limits: {memroy: 1Gi}}}}, says: ["spec.resources.limits[memroy]", memory]}
- {name: a device of which less is asked for than there may be, change: {spec: {resources: {requests: {example.com/disk: "1"}, limits: {example.com/disk: "2"}}}}, says: ["spec.resources.requests[example.com/disk]", set an equal limit]}
- {name: half a device, change: {spec: {resources: {limits: {example.com/gpu: 500m}}}}, says: ["spec.resources.limits[example.com/gpu]", whole number]}
- {name: half a huge page, change: {spec: {resources: {limits: {memory: 1Gi, hugepages-2Mi: 3Mi}}}}, says: ["spec.resources.limits[hugepages-2Mi]", multiple of the page size]}
- {name: huge pages alone, change: {spec: {resources: {limits: {hugepages-2Mi: 4Mi}}}}, says: [spec.resources.requests, cpu or memory]}
- {name: root as the server's user, change: {spec: {podSecurityContext: {runAsUser: 0}}}, says: [spec.podSecurityContext.runAsUser, "999"]}
- {name: root in the container, change: {spec: {securityContext: {runAsUser: 0}}}, says: [spec.securityContext.runAsUser, "999"]}
- {name: a toleration now and then, change: {spec: {affinity: {tolerations: [{key: a, operator: Sometimes}]}}}, says: ["spec.affinity.tolerations[0].operator", Exists]}
- {name: a toleration of nothing, change: {spec: {affinity: {tolerations: [{value: a}]}}}, says: ["spec.affinity.tolerations[0].operator", set a key]}
- {name: a toleration of less, change: {spec: {affinity: {tolerations: [{key: a, operator: Lt, value: "5"}]}}}, says: ["spec.affinity.tolerations[0].operator", Exists]}
- {name: nodes that are not chosen by a word, change: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: in, values: [ssd]}]}]}}}}}, says: ["spec.affinity.nodeAffinity", operator, In]}
- {name: no node to choose from, change: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}}}}, says: ["spec.affinity.nodeAffinity", nodeSelectorTerms]}
- {name: a preference without weight, change: {spec: {affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 0, preference: {matchExpressions: [{key: disk, operator: Exists}]}}]}}}}, says: ["spec.affinity.nodeAffinity", weight, "1 to 100"]}
- {name: Pod affinity without a topology key, change: {spec: {affinity: {additionalPodAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {matchLabels: {app: shop}}, topologyKey: ""}]}}}}, says: ["spec.affinity.additionalPodAffinity", topologyKey]}
- {name: neighbours by a word, change: {spec: {affinity: {additionalPodAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 5, podAffinityTerm: {labelSelector: {matchExpressions: [{key: app, operator: Is, values: [a]}]}, topologyKey: zone}}]}}}}, says: ["spec.affinity.additionalPodAntiAffinity", operator]}
- {name: neighbours by a label alone, change: {spec: {affinity: {additionalPodAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{matchLabelKeys: [app], topologyKey: zone}]}}}}, says: ["spec.affinity.additionalPodAffinity", matchLabelKeys, add one]}
- {name: neighbours of the same and of another value, change: {spec: {affinity: {additionalPodAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{labelSelector: {}, matchLabelKeys: [app], mismatchLabelKeys: [app], topologyKey: zone}]}}}}, says: ["matchLabelKeys[0]", remove one of them]}
- {name: spread twice in one way, change: {spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}, {maxSkew: 2, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]}}, says: ["spec.topologySpreadConstraints[1]", "zone, DoNotSchedule"]}
- {name: spread by a label alone, change: {spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, matchLabelKeys: [app]}]}}, says: ["spec.topologySpreadConstraints[0].matchLabelKeys", add one]}
- {name: spread by a label that is selected, change: {spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: shop}}, matchLabelKeys: [app]}]}}, says: ["spec.topologySpreadConstraints[0].matchLabelKeys[0]", remove one of them]}
- {name: a variable with two values, change: {spec: {env: [{name: TZ, value: UTC, valueFrom: {secretKeyRef: {name: a, key: b}}}]}}, says: ["spec.env[0].valueFrom", remove one of them]}
- {name: a variable from nowhere, change: {spec: {env: [{name: TZ, valueFrom: {}}]}}, says: ["spec.env[0].valueFrom", set exactly one]}
- {name: variables from nowhere, change: {spec: {envFrom: [{}]}}, says: [spec.envFrom, configMapRef]}
- {name: variables of a Secret without a name, change: {spec: {envFrom: [{secretRef: {}}]}}, says: ["spec.envFrom[0].secretRef.name"]}
- {name: variables that begin with a blank, change: {spec: {envFrom: [{prefix: " ", configMapRef: {name: a}}]}}, says: ["spec.envFrom[0].prefix"]}
- {name: variables that begin like the operator's, change: {spec: {envFrom: [{prefix: MYSQL_, configMapRef: {name: a}}]}}, says: ["spec.envFrom[0].prefix", CNMSQL_ or MYSQL]}
- {name: a variable of a Secret without a name, change: {spec: {env: [{name: TZ, valueFrom: {secretKeyRef: {name: "", key: b}}}]}}, says: ["spec.env[0].valueFrom.secretKeyRef.name"]}
- {name: a variable of a key that is none, change: {spec: {env: [{name: TZ, valueFrom: {configMapKeyRef: {name: a, key: "b c"}}}]}}, says: ["spec.env[0].valueFrom.configMapKeyRef.key"]}
- {name: a variable of what no Pod is told, change: {spec: {env: [{name: ZONE, valueFrom: {fieldRef: {fieldPath: spec.zone}}}]}}, says: ["spec.env[0].valueFrom.fieldRef.fieldPath", spec.nodeName]}
- {name: a variable of a resource that there is not, change: {spec: {env: [{name: MEMORY, valueFrom: {resourceFieldRef: {resource: memory}}}]}}, says: ["spec.env[0].valueFrom.resourceFieldRef.resource", limits.memory]}
- {name: memory in units of a CPU, change: {spec: {env: [{name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1m}}}]}}, says: ["spec.env[0].valueFrom.resourceFieldRef.divisor"]}
- {name: memory of another container, change: {spec: {env: [{name: MEMORY, valueFrom: {resourceFieldRef: {containerName: mysqld, resource: limits.memory}}}]}}, says: ["spec.env[0].valueFrom.resourceFieldRef.containerName", remove this field]}
- {name: a variable of a file, change: {spec: {env: [{name: TZ, valueFrom: {fileKeyRef: {volumeName: data, path: a, key: b}}}]}}, says: ["spec.env[0].valueFrom.fileKeyRef", use a ConfigMap or a Secret]}
- {name: a group below all, change: {spec: {podSecurityContext: {runAsUser: 999, fsGroup: -1}}}, says: [spec.podSecurityContext.fsGroup]}
- {name: one more group below all, change: {spec: {podSecurityContext: {runAsUser: 999, supplementalGroups: [5, -1]}}}, says: ["spec.podSecurityContext.supplementalGroups[1]"]}
- {name: a sysctl with a blank, change: {spec: {podSecurityContext: {runAsUser: 999, sysctls: [{name: net core, value: "1"}]}}}, says: ["spec.podSecurityContext.sysctls[0].name", net.core.somaxconn]}
- {name: a user below root, change: {spec: {securityContext: {runAsUser: -1}}}, says: [spec.securityContext.runAsUser]}
- {name: a profile of one's own that is not named, change: {spec: {podSecurityContext: {runAsUser: 999, seccompProfile: {type: Localhost}}}}, says: [spec.podSecurityContext.seccompProfile.localhostProfile]}
- {name: a profile elsewhere, change: {spec: {securityContext: {seccompProfile: {type: Localhost, localhostProfile: ../a.json}}}}, says: [spec.securityContext.seccompProfile.localhostProfile]}
- {name: a profile that there is not, change: {spec: {securityContext: {appArmorProfile: {type: Strict}}}}, says: [spec.securityContext.appArmorProfile.type, RuntimeDefault]}
- {name: groups changed now and then, change: {spec: {podSecurityContext: {runAsUser: 999, fsGroupChangePolicy: Sometimes}}}, says: [spec.podSecurityContext.fsGroupChangePolicy, OnRootMismatch]}
- {name: every privilege and no more, change: {spec: {securityContext: {privileged: true, allowPrivilegeEscalation: false}}}, says: [spec.securityContext.allowPrivilegeEscalation, conflicts with privileged]}
- {name: a Service that leads to a sentence, change: {spec: {managed: {services: {additional: [{name: out, selectorType: rw, serviceTemplate: {spec: {type: ExternalName, externalName: "db of the shop"}}}]}}}}, says: [spec.externalName]}
- {name: a balancer of no class, change: {spec: {managed: {services: {additional: [{name: lb, selectorType: rw, serviceTemplate: {spec: {type: LoadBalancer, loadBalancerClass: "my lb"}}}]}}}}, says: [spec.loadBalancerClass]}
- {name: Pods that are never spread, change: {spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: Never}]}}, says: ["spec.topologySpreadConstraints[0].whenUnsatisfiable", DoNotSchedule]}
- {name: less than no CPU, change: {spec: {resources: {requests: {cpu: "-1"}}}}, says: [spec.resources.requests]}
- {name: memory in words, change: {spec: {resources: {requests: {memory: lots}}}}, says: [spec.resources.requests.memory]}
- {name: an affinity that there is not, change: {spec: {affinity: {podAntiAffinityType: perhaps}}}, says: [spec.affinity.podAntiAffinityType]}
- {name: a topology with a blank, change: {spec: {affinity: {topologyKey: "my zone"}}}, says: [spec.affinity.topologyKey]}
- {name: a node's label that is none, change: {spec: {affinity: {nodeSelector: {zone: "not ok!"}}}}, says: ["spec.affinity.nodeSelector[zone]"]}
- {name: an inherited label that is none, change: {spec: {inheritedMetadata: {labels: {team: "not ok!"}}}}, says: ["spec.inheritedMetadata.labels[team]"]}
- {name: an inherited annotation without a name, change: {spec: {inheritedMetadata: {annotations: {"": x}}}}, says: [spec.inheritedMetadata.annotations]}

- {name: a start of a moment, change: {spec: {maxStartDelay: 1}}, says: [spec.maxStartDelay, "10"]}
- {name: a stop of a moment, change: {spec: {maxStopDelay: 1}}, says: [spec.maxStopDelay, "10"]}
- {name: a shutdown longer than the stop, change: {spec: {maxStopDelay: 60, smartShutdownTimeout: 60}}, says: [spec.smartShutdownTimeout, maxStopDelay]}
- {name: a switchover in no time, change: {spec: {maxSwitchoverDelay: 0}}, says: [spec.maxSwitchoverDelay, "1"]}
- {name: a failover before the failure, change: {spec: {failoverDelay: -1}}, says: [spec.failoverDelay]}
- {name: a delay as a text, change: {spec: {failoverDelay: 10s}}, says: [spec.failoverDelay, integer]}
- {name: a delay that no number holds, change: {spec: {maxStartDelay: 99999999999}}, says: [spec.maxStartDelay]}
- {name: a level of logs that there is not, change: {spec: {logLevel: verbose}}, says: [spec.logLevel, debug]}

- {name: a cooldown without a unit, change: {spec: {failoverPolicy: {minTimeBetweenFailovers: "10"}}}, says: [spec.failoverPolicy.minTimeBetweenFailovers]}
- {name: a cooldown as a number, change: {spec: {failoverPolicy: {minTimeBetweenFailovers: 600}}}, says: [spec.failoverPolicy.minTimeBetweenFailovers, string]}
- {name: a negative stability window, change: {spec: {failoverPolicy: {primaryStabilityWindow: -1m}}}, says: [spec.failoverPolicy.primaryStabilityWindow]}
- {name: a cooldown in days, change: {spec: {failoverPolicy: {minTimeBetweenFailovers: 1d}}}, says: [spec.failoverPolicy.minTimeBetweenFailovers]}
- {name: a loss of less than nothing, change: {spec: {failoverPolicy: {maxTransactionsBehind: -1}}}, says: [spec.failoverPolicy.maxTransactionsBehind]}
- {name: another Cluster's instance preferred, change: {spec: {failoverPolicy: {preferredPrimary: [cart-1]}}}, says: ["spec.failoverPolicy.preferredPrimary[0]", shop-1]}
- {name: an unknown fencing method, change: {spec: {failoverPolicy: {fencing: acks}}}, says: [spec.failoverPolicy.fencing, acknowledgements]}
- {name: fencing by acknowledgements without semi-sync, change: {spec: {failoverPolicy: {fencing: acknowledgements}}}, says: [spec.failoverPolicy.fencing, set mysql.semiSync.enabled to true]}
- {name: fencing by acknowledgements with a short timeout, change: {spec: {minSyncReplicas: 1, mysql: {semiSync: {enabled: true, timeoutMillis: 10000}}, failoverPolicy: {fencing: acknowledgements}}}, says: [spec.mysql.semiSync.timeoutMillis, use at least 60000]}
- {name: fencing by acknowledgements in a group, change: {spec: {replication: {mode: groupReplication}, failoverPolicy: {fencing: acknowledgements}}}, says: [spec.failoverPolicy.fencing, remove this field]}
- {name: a failure timeout below a second, change: {spec: {failoverPolicy: {failureTimeout: 500ms}}}, says: [spec.failoverPolicy.failureTimeout, from 1s to 15s]}
- {name: a failure timeout above the lease, change: {spec: {failoverPolicy: {failureTimeout: 1m}}}, says: [spec.failoverPolicy.failureTimeout, set failoverDelay]}
- {name: an unknown cause of a re-clone, change: {spec: {failoverPolicy: {autoReinit: [{cause: lagging}]}}}, says: ["spec.failoverPolicy.autoReinit[0].cause", binlogsPurged]}
- {name: a cause of a re-clone twice, change: {spec: {failoverPolicy: {autoReinit: [{cause: diverged}, {cause: diverged, after: 1h}]}}}, says: ["spec.failoverPolicy.autoReinit[1]"]}
- {name: a re-clone delay in days, change: {spec: {failoverPolicy: {autoReinit: [{cause: diverged, after: 1d}]}}}, says: ["spec.failoverPolicy.autoReinit[0].after"]}
- {name: one instance preferred twice, change: {spec: {failoverPolicy: {preferredPrimary: [shop-1, shop-1]}}}, says: ["spec.failoverPolicy.preferredPrimary[1]"]}
- {name: a bound on the lag below three heartbeats, change: {spec: {replication: {maxReadyLag: 1s}}}, says: [maxReadyLag must be at least three intervals of the heartbeat]}
- {name: a bound on the lag without the heartbeat, change: {spec: {replication: {maxReadyLag: 1m, heartbeat: {enabled: false}}}}, says: [maxReadyLag needs the heartbeat]}
- {name: a heartbeat too quick, change: {spec: {replication: {heartbeat: {interval: 10ms}}}}, says: [interval must be from 500ms to 1m]}
- {name: a heartbeat too slow, change: {spec: {replication: {heartbeat: {interval: 1h}}}}, says: [interval must be from 500ms to 1m]}
- {name: a window that discards volumes, change: {spec: {nodeMaintenanceWindow: {inProgress: true, reusePVC: false}}}, says: ["reusePVC: false is not supported"]}

- {name: the writing Service disabled, change: {spec: {managed: {services: {disabledDefaultServices: [rw]}}}}, says: ["spec.managed.services.disabledDefaultServices[0]"]}
- {name: a Service of a default name, change: {spec: {managed: {services: {additional: [{name: ro, selectorType: ro}]}}}}, says: [choose another name]}
- {name: a Service that may be an instance's, change: {spec: {managed: {services: {additional: [{name: "2", selectorType: ro}]}}}}, says: ["spec.managed.services.additional[0].name"]}
- {name: one Service twice, change: {spec: {managed: {services: {additional: [{name: a, selectorType: ro}, {name: a, selectorType: rw}]}}}}, says: ["spec.managed.services.additional[1]", Duplicate]}
- {name: a Service with an unknown selector, change: {spec: {managed: {services: {additional: [{name: a, selectorType: primary}]}}}}, says: ["spec.managed.services.additional[0].selectorType"]}
- {name: default Services that lead elsewhere, change: {spec: {managed: {services: {template: {spec: {type: ExternalName, externalName: db.example.com}}}}}}, says: [use ExternalName only for an additional Service]}
- {name: one port of the nodes for all Services, change: {spec: {managed: {services: {template: {spec: {type: LoadBalancer, externalTrafficPolicy: Local, healthCheckNodePort: 31000}}}}}}, says: [spec.managed.services.template, additional Service]}
- {name: ranges for a Service without a balancer, change: {spec: {managed: {services: {template: {spec: {type: LoadBalancer}}, additional: [{name: a, selectorType: ro, serviceTemplate: {spec: {type: ClusterIP, loadBalancerSourceRanges: [10.0.0.0/8]}}}]}}}}, says: ["spec.managed.services.additional[0].serviceTemplate.spec.loadBalancerSourceRanges", ClusterIP]}
- {name: an outside name without one, change: {spec: {managed: {services: {additional: [{name: a, selectorType: rw, serviceTemplate: {spec: {type: ExternalName}}}]}}}}, says: [externalName]}
- {name: a balancer's class without one, change: {spec: {managed: {services: {template: {spec: {loadBalancerClass: x}}}}}}, says: [spec.managed.services.template.spec.loadBalancerClass]}
- {name: a range that is an address, change: {spec: {managed: {services: {template: {spec: {type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.0]}}}}}}, says: ["loadBalancerSourceRanges[0]", 10.0.0.0/8]}
- {name: a selector of the user's, change: {spec: {managed: {services: {template: {spec: {selector: {app: x}}}}}}}, says: [selector]}
- {name: a label of the Services without a name, change: {spec: {managed: {services: {template: {metadata: {labels: {"": x}}}}}}}, says: [spec.managed.services.template.metadata.labels]}
- {name: a label of a Service that is none, change: {spec: {managed: {services: {additional: [{name: a, selectorType: rw, serviceTemplate: {metadata: {labels: {team: "not ok!"}}}}]}}}}, says: ["spec.managed.services.additional[0].serviceTemplate.metadata.labels[team]"]}
- {name: a certificate without its CA, change: {spec: {certificates: {serverTLSSecret: {name: mine}}}}, says: [spec.certificates, serverCASecret]}
- {name: a replica's certificate without its CA, change: {spec: {certificates: {replicationTLSSecret: {name: mine}}}}, says: [spec.certificates, clientCASecret]}
- {name: a certificate that is given and issued, change: {spec: {certificates: {serverTLSSecret: {name: mine}, serverCASecret: {name: ca}, issuerRef: {name: vault}}}}, says: [spec.certificates, mutually exclusive]}
- {name: a CA Secret without a name, change: {spec: {certificates: {serverCASecret: {}}}}, says: [spec.certificates.serverCASecret.name, name the Secret]}
- {name: a CA Secret with an invalid name, change: {spec: {certificates: {clientCASecret: {name: Mine}}}}, says: [spec.certificates.clientCASecret.name]}
- {name: the Cluster's CA as one of the user's, change: {spec: {certificates: {serverCASecret: {name: shop-ca}}}}, says: [spec.certificates.serverCASecret.name, issues for this Cluster]}
- {name: an instance's certificate for all instances, change: {spec: {certificates: {serverCASecret: {name: ca}, serverTLSSecret: {name: shop-1-server-tls}}}}, says: [spec.certificates.serverTLSSecret.name, issues for this Cluster]}
- {name: a password beside what is trusted, change: {spec: {rootPasswordSecret: {name: shop-trust}}}, says: [spec.rootPasswordSecret.name, certificate Secret of this Cluster]}
- {name: an issuer without a name, change: {spec: {certificates: {issuerRef: {name: ""}}}}, says: [spec.certificates.issuerRef.name]}
- {name: an issuer of a kind that there is not, change: {spec: {certificates: {issuerRef: {name: vault, kind: GlobalIssuer}}}}, says: [spec.certificates.issuerRef.kind, ClusterIssuer]}
- {name: an issuer of a group that is none, change: {spec: {certificates: {issuerRef: {name: vault, group: "not a group"}}}}, says: [spec.certificates.issuerRef.group]}
- {name: an address as an alternative name, change: {spec: {certificates: {serverAltDNSNames: [10.0.0.5]}}}, says: ["spec.certificates.serverAltDNSNames[0]", use a DNS name]}
- {name: root's password as a certificate, change: {spec: {certificates: {serverCASecret: {name: ca}, serverTLSSecret: {name: shop-root}}}}, says: [spec.certificates.serverTLSSecret.name, name a Secret with certificates]}
- {name: an alternative name with a blank, change: {spec: {certificates: {serverAltDNSNames: ["not ok"]}}}, says: ["spec.certificates.serverAltDNSNames[0]"]}

- {name: a long name, change: {metadata: {name: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}}, says: [metadata.name, "46"]}
- {name: a name with a dot, change: {metadata: {name: a.b}}, says: [metadata.name]}
- {name: a name that begins with a digit, change: {metadata: {name: 1shop}}, says: [metadata.name]}
- {name: a name in capitals, change: {metadata: {name: Shop}}, says: [metadata.name]}
- {name: a name that ends with a dash, change: {metadata: {name: shop-}}, says: [metadata.name]}

# The same for a Cluster that has a primary: fields that are used only once, or that volumes cannot apply.
established:
  status: {establishedAt: "2026-01-02T03:04:05Z", currentPrimary: shop-1, targetPrimary: shop-1, currentPrimaryGeneration: 1, serverVersion: 9.7.4}
later:
- {name: a smaller volume, change: {spec: {storage: {size: 1Mi}}}, says: [spec.storage, size can only grow]}
- {name: another storage class, change: {spec: {storage: {storageClass: another}}}, says: [spec.storage.storageClass, storageClass is immutable]}
- {name: another storage class by the template, change: {spec: {storage: {pvcTemplate: {storageClassName: another}}}}, says: [pvcTemplate.storageClassName, is immutable]}
- {name: a group later, change: {spec: {replication: {mode: groupReplication}}}, says: [replication.mode is immutable, create a new Cluster]}
- {name: a second volume later, change: {spec: {binlogStorage: {size: 1Gi}}}, says: [binlogStorage cannot be added or removed later]}
- {name: another database for what has one, change: {spec: {bootstrap: {initdb: {database: other}}}}, says: [spec.bootstrap]}
- {name: statements for what is initialised, change: {spec: {bootstrap: {initdb: {postInitSQL: [SELECT 1]}}}}, says: [spec.bootstrap]}
- {name: no volume any more, change: {spec: {storage: null}}, says: [spec.storage]}
- {name: no instances left, change: {spec: {instances: 0}}, says: [spec.instances, "1"]}
- {name: a managed parameter later, change: {spec: {mysql: {parameters: {server_id: "7"}}}}, says: ["spec.mysql.parameters[server_id]"]}
- {name: other table names for what is initialised, change: {spec: {mysql: {parameters: {lower-case-table-names: "1"}}}}, says: ["spec.mysql.parameters[lower-case-table-names]", the data directory was initialized with 0]}
- {name: another page size for what is initialised, change: {spec: {mysql: {parameters: {innodb_page_size: 8k}}}}, says: ["spec.mysql.parameters[innodb_page_size]", the data directory was initialized with 16384]}
- {name: another page size in a file for what is initialised, change: {spec: {mysql: {additionalConfigFiles: {a.cnf: "innodb_page_size = 8k"}}}}, says: ["spec.mysql.parameters[innodb_page_size]", the data directory was initialized with 16384]}
- {name: another system tablespace for what is initialised, change: {spec: {mysql: {parameters: {innodb_data_file_path: "ibdata1:1G:autoextend"}}}}, says: ["spec.mysql.parameters[innodb_data_file_path]", "the data directory was initialized with ibdata1:12M:autoextend"]}
- {name: an image whose server does not take the data, change: {spec: {imageName: "mysql:8.4"}}, says: [spec.imageName, cannot downgrade data from, or newer]}
- {name: an issuer and a certificate later, change: {spec: {certificates: {serverTLSSecret: {name: a}, serverCASecret: {name: b}, issuerRef: {name: c}}}}, says: [mutually exclusive]}

# Changes to that Cluster which must be accepted, because recreating the Pods applies them.
allowed:
- {name: another image, change: {spec: {imageName: "mysql:9.8"}}}
- {name: another priority, change: {spec: {priorityClassName: important}}}
- {name: other nodes, change: {spec: {affinity: {nodeSelector: {disk: fast}}}}}
- {name: other resources, change: {spec: {resources: {requests: {cpu: 500m, memory: 2Gi}, limits: {memory: 2Gi}}}}}
- {name: a larger volume, change: {spec: {storage: {size: 200Gi}}}}
- {name: other parameters, change: {spec: {mysql: {parameters: {max_connections: "500"}}}}}
- {name: a bound for the system tablespace, change: {spec: {mysql: {parameters: {innodb_data_file_path: "ibdata1:12M:autoextend:max:5G"}}}}}
- {name: what the server has anyway, change: {spec: {mysql: {parameters: {transaction_read_only: "OFF", binlog_error_action: ABORT_SERVER}}}}}
- {name: temporary tables in memory, change: {spec: {mysql: {parameters: {default_tmp_storage_engine: MEMORY, disabled_storage_engines: "MyISAM,ARCHIVE,CSV"}}}}}
- {name: events as large as what clients may write, change: {spec: {mysql: {parameters: {slave_max_allowed_packet: 512M, max_allowed_packet: 64M}}}}}
- {name: options for others in a file, change: {spec: {mysql: {additionalConfigFiles: {a.cnf: "[client-server]\nsocket=/x\n[mysqld_safe]\nlog-error=/x\n[mysqldump]\nuser=x\n"}}}}}
- {name: one instance more, change: {spec: {instances: 4}}}
- {name: a Service more, change: {spec: {managed: {services: {additional: [{name: reporting, selectorType: ro, serviceTemplate: {spec: {type: NodePort}}}]}}}}}
- {name: a name more for the certificates, change: {spec: {certificates: {serverAltDNSNames: [db.example.com]}}}}
