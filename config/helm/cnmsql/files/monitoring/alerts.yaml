# Each alert has a section in docs/alerts.md; tests hold the two, and the metrics' names, together.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: alerts
spec:
  groups:
  - name: cnmsql-clusters
    rules:
    - alert: CnmsqlNoWritablePrimary
      expr: |-
        max by (namespace, cluster) (cnmsql_cluster_generation or cnmsql_instance_generation) > 0
        unless on (namespace, cluster)
        (max by (namespace, cluster) (cnmsql_instance_writable) == 1 or max by (namespace, cluster) (cnmsql_cluster_instances) == 0)
      for: 2m
      labels: {severity: critical}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} has no writable primary"
        description: "No instance of {{ $labels.namespace }}/{{ $labels.cluster }} has accepted writes for two minutes, longer than a failover takes. Every write fails."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlnowritableprimary
    - alert: CnmsqlTwoWritableInstances
      expr: |-
        sum by (namespace, cluster) (cnmsql_instance_writable) > 1
      for: 2m
      labels: {severity: critical}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} has more than one writable instance"
        description: "More than one instance of {{ $labels.namespace }}/{{ $labels.cluster }} says that it accepts writes. This must never be: look at once whether it is true."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqltwowritableinstances
    - alert: CnmsqlFailoverBlocked
      expr: |-
        max by (namespace, cluster, reason) (cnmsql_failover_blocked) == 1
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} is without a primary, and none may be promoted: {{ $labels.reason }}"
        description: "The primary of {{ $labels.namespace }}/{{ $labels.cluster }} has failed, and the operator promotes nobody because of {{ $labels.reason }}. Some of these reasons end only when a person does something."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlfailoverblocked
    - alert: CnmsqlPrimaryFailedOver
      expr: |-
        max by (namespace, cluster) (cnmsql_last_failover_timestamp_seconds) > time() - 600
      for: 0m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} has another primary after a failure"
        description: "The primary of {{ $labels.namespace }}/{{ $labels.cluster }} failed, or no client reached it, and a replica was promoted in its place. Writes work again; why it failed is to be found out."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlprimaryfailedover
    - alert: CnmsqlPrimaryMovesOften
      expr: |-
        max by (namespace, cluster) (changes(cnmsql_cluster_generation[1h])) > 3
      for: 0m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} has changed its primary more than three times in an hour"
        description: "The primary of {{ $labels.namespace }}/{{ $labels.cluster }} moves again and again. Each move ends all connections of clients."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlprimarymovesoften
    - alert: CnmsqlClusterNotReady
      expr: |-
        max by (namespace, cluster) (cnmsql_cluster_ready) == 0
        unless on (namespace, cluster)
        max by (namespace, cluster) (cnmsql_cluster_instances) == 0
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} is not Ready"
        description: "For 15 minutes {{ $labels.namespace }}/{{ $labels.cluster }} has not been what was asked for: an instance is missing, not ready, or held back. The Cluster says which and why."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlclusternotready
    - alert: CnmsqlInstanceDiverged
      expr: |-
        max by (namespace, cluster, instance) (cnmsql_divergent_transactions) > 0
      for: 1m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} has diverged from its primary"
        description: "{{ $labels.namespace }}/{{ $labels.instance }} holds transactions that the primary does not have. It is kept out of every Service, with its data, until a person decides."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlinstancediverged
    - alert: CnmsqlCertificateExpires
      expr: |-
        max by (namespace, cluster) (cnmsql_certificate_expiration_timestamp_seconds) - time() < 14 * 86400
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: "a certificate of {{ $labels.namespace }}/{{ $labels.cluster }} ends in {{ $value | humanizeDuration }}"
        description: "A certificate of {{ $labels.namespace }}/{{ $labels.cluster }} has not been renewed in time. When it has ended, replicas do not connect any more and the operator reaches no instance."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlcertificateexpires
  - name: cnmsql-operator
    rules:
    - alert: CnmsqlOperatorAbsent
      expr: |-
        absent(leader_election_master_status{job="cnmsql-operator", namespace="cnmsql-system"} == 1)
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: "no operator in cnmsql-system works, or it cannot be scraped"
        description: "Nobody fails over, follows the replicas with acknowledgements, or makes Pods anew. Servers that work go on working."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqloperatorabsent
    - alert: CnmsqlReconcileErrors
      expr: |-
        sum by (controller) (increase(controller_runtime_reconcile_errors_total{job="cnmsql-operator"}[1h])) > 2
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: "the operator's controller {{ $labels.controller }} meets errors"
        description: "The controller {{ $labels.controller }} does not get done with at least one Cluster. The log of the operator says which and why."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlreconcileerrors
    - alert: CnmsqlIdentityPolicyMissing
      expr: |-
        max by (policy) (cnmsql_identity_policy_missing) == 1
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "the admission policy {{ $labels.policy }} is not in force"
        description: "Nothing but its Role limits what an instance may write. Whoever breaks into a database server could name itself the primary."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlidentitypolicymissing
  - name: cnmsql-instances
    rules:
    - alert: CnmsqlInstanceNotScraped
      expr: |-
        up{job="cnmsql-instance"} == 0
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} cannot be scraped"
        description: "Nothing is known of {{ $labels.namespace }}/{{ $labels.instance }}: its manager does not answer on its metrics' port."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlinstancenotscraped
    - alert: CnmsqlServerDown
      expr: |-
        cnmsql_instance_up == 0
        unless on (namespace, cluster, instance)
        (cnmsql_instance_fenced == 1 or cnmsql_instance_provisioning == 1)
      for: 2m
      labels: {severity: warning}
      annotations:
        summary: "the server of {{ $labels.namespace }}/{{ $labels.instance }} does not answer"
        description: "mysqld of {{ $labels.namespace }}/{{ $labels.instance }} is down or hangs, and neither is it fenced nor are its data being made."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlserverdown
    - alert: CnmsqlServerRestarts
      expr: |-
        increase(cnmsql_instance_server_restarts_total[1h]) > 2
        or
        changes(process_start_time_seconds{job="cnmsql-instance"}[1h]) > 2
      for: 0m
      labels: {severity: warning}
      annotations:
        summary: "the server of {{ $labels.namespace }}/{{ $labels.instance }} ends again and again"
        description: "mysqld of {{ $labels.namespace }}/{{ $labels.instance }}, or its container, has ended more than twice within an hour."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlserverrestarts
    - alert: CnmsqlSelfFenced
      expr: |-
        max_over_time(cnmsql_instance_self_fenced[5m]) == 1
      for: 0m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} has made itself read-only"
        description: "{{ $labels.namespace }}/{{ $labels.instance }} was the primary and could not renew its lease, nor did all others vouch for it. It stopped writes so that another may take over."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlselffenced
    - alert: CnmsqlPrimaryMadeReadOnly
      expr: |-
        increase(cnmsql_primary_reasserts_total[15m]) > 0
      for: 0m
      labels: {severity: warning}
      annotations:
        summary: "somebody made the primary {{ $labels.namespace }}/{{ $labels.instance }} read-only"
        description: "Somebody or something other than the operator set read_only on the primary {{ $labels.namespace }}/{{ $labels.instance }}. It was opened again."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlprimarymadereadonly
    - alert: CnmsqlInstanceFenced
      expr: |-
        cnmsql_instance_fenced == 1
      for: 4h
      labels: {severity: info}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} has been fenced for hours"
        description: "A person took {{ $labels.namespace }}/{{ $labels.instance }} out of service and has not put it back. The Cluster is short of an instance meanwhile."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlinstancefenced
    - alert: CnmsqlConfigurationOutdated
      expr: |-
        cnmsql_instance_config_outdated == 1
      for: 24h
      labels: {severity: info}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} runs with an old configuration"
        description: "The specification has changed a day ago, and {{ $labels.namespace }}/{{ $labels.instance }} has not been started with it."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlconfigurationoutdated
    - alert: CnmsqlServerMetricsMissing
      expr: |-
        mysql_up == 0 and on (namespace, cluster, instance) cnmsql_instance_up == 1
      for: 10m
      labels: {severity: warning}
      annotations:
        summary: "the server's own metrics of {{ $labels.namespace }}/{{ $labels.instance }} are missing"
        description: "The server of {{ $labels.namespace }}/{{ $labels.instance }} answers its manager, and cannot be asked for its metrics. Alerts and panels that rest on mysql_* see nothing."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlservermetricsmissing
  - name: cnmsql-replication
    rules:
    - alert: CnmsqlReplicationStopped
      expr: |-
        cnmsql_instance_replica_io_running == 0 or cnmsql_instance_replica_sql_running == 0
      for: 2m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} does not replicate"
        description: "The receiver or the applier of {{ $labels.namespace }}/{{ $labels.instance }} does not run."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlreplicationstopped
    - alert: CnmsqlReplicaBehind
      expr: |-
        cnmsql_replication_lag_seconds > 60
        and on (namespace, cluster)
        cnmsql_instance_writable == 1
        unless on (namespace, cluster)
        (cnmsql_instance_heartbeat_waiting_seconds > 15 or cnmsql_instance_heartbeat_failing == 1)
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} is more than a minute behind its primary"
        description: "What is read from {{ $labels.namespace }}/{{ $labels.instance }} is {{ $value | humanizeDuration }} old."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlreplicabehind
    - alert: CnmsqlCommitsWait
      expr: |-
        cnmsql_instance_heartbeat_waiting_seconds > 15
        or
        mysql_global_status_rpl_semi_sync_source_wait_sessions > 0
        and on (namespace, cluster, instance)
        mysql_global_status_rpl_semi_sync_source_clients < mysql_global_variables_rpl_semi_sync_source_wait_for_replica_count
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: "commits on {{ $labels.namespace }}/{{ $labels.instance }} do not come to an end"
        description: "Commits on the primary {{ $labels.namespace }}/{{ $labels.instance }} wait: for acknowledgements of replicas that are not there, or for room on a volume."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlcommitswait
    - alert: CnmsqlSemiSyncOff
      expr: |-
        mysql_global_status_rpl_semi_sync_source_status == 0
        and on (namespace, cluster, instance)
        mysql_global_variables_rpl_semi_sync_source_enabled == 1
      for: 1m
      labels: {severity: critical}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} commits without acknowledgements"
        description: "The primary {{ $labels.namespace }}/{{ $labels.instance }} is to wait for acknowledgements, has waited too long and goes on without them. What is committed now may be lost by a failover."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlsemisyncoff
    - alert: CnmsqlCommitsUnacknowledged
      expr: |-
        max by (namespace, cluster) (cnmsql_commits_unacknowledged) == 1
      for: 30m
      labels: {severity: warning}
      annotations:
        summary: "commits of {{ $labels.namespace }}/{{ $labels.cluster }} are on its primary alone"
        description: "For 30 minutes {{ $labels.namespace }}/{{ $labels.cluster }} has committed without the acknowledgements that are asked for, or its replicas have not received what was committed so. A failover may lose it, or wait for the primary."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlcommitsunacknowledged
    - alert: CnmsqlHeartbeatFails
      expr: |-
        cnmsql_instance_heartbeat_failing == 1
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "the primary {{ $labels.namespace }}/{{ $labels.instance }} cannot write its heartbeat"
        description: "{{ $labels.namespace }}/{{ $labels.instance }} cannot write into heartbeat.heartbeat. How far its replicas are behind is not known, and with maxReadyLag they leave the read Services."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlheartbeatfails
  - name: cnmsql-resources
    rules:
    - alert: CnmsqlVolumeFillsUp
      expr: |-
        predict_linear(cnmsql_instance_volume_available_bytes[6h], 3 * 24 * 3600) < 0
        and
        cnmsql_instance_volume_available_bytes / cnmsql_instance_volume_size_bytes < 0.4
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: "the {{ $labels.volume }} volume of {{ $labels.namespace }}/{{ $labels.instance }} will be full within three days"
        description: "If it goes on as in the last six hours, the {{ $labels.volume }} volume of {{ $labels.namespace }}/{{ $labels.instance }} is full within three days."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlvolumefillsup
    - alert: CnmsqlVolumeAlmostFull
      expr: |-
        cnmsql_instance_volume_available_bytes / cnmsql_instance_volume_size_bytes < 0.08
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: "the {{ $labels.volume }} volume of {{ $labels.namespace }}/{{ $labels.instance }} is almost full"
        description: "{{ $value | humanizePercentage }} of the {{ $labels.volume }} volume of {{ $labels.namespace }}/{{ $labels.instance }} are left. When it is full, commits wait."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlvolumealmostfull
    - alert: CnmsqlConnectionsNearLimit
      expr: |-
        mysql_global_status_threads_connected / mysql_global_variables_max_connections > 0.85
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.instance }} is running out of connections"
        description: "{{ $value | humanizePercentage }} of max_connections of {{ $labels.namespace }}/{{ $labels.instance }} are in use."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlconnectionsnearlimit
  - name: cnmsql-backups
    rules:
    - alert: CnmsqlArchivingFails
      expr: |-
        max by (namespace, cluster) (cnmsql_archive_failing) == 1
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} cannot archive its binary log"
        description: "Uploads of {{ $labels.namespace }}/{{ $labels.cluster }} have failed for five minutes. New transactions exist only on the instances, and their binary logs are not purged."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlarchivingfails
    - alert: CnmsqlArchiveBehind
      expr: |-
        max by (namespace, cluster) (cnmsql_archive_lag_seconds)
        > 3 * max by (namespace, cluster) (cnmsql_archive_rpo_target_seconds) + 60
      for: 5m
      labels: {severity: warning}
      annotations:
        summary: "the archive of {{ $labels.namespace }}/{{ $labels.cluster }} is behind its RPO target"
        description: "The archive of {{ $labels.namespace }}/{{ $labels.cluster }} is {{ $value | humanizeDuration }} behind the primary."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlarchivebehind
    - alert: CnmsqlArchiveBacklogFillsVolume
      expr: |-
        predict_linear(cnmsql_instance_volume_available_bytes[30m], 6 * 3600)
        < 0.05 * cnmsql_instance_volume_size_bytes
        and on (namespace, cluster)
        max by (namespace, cluster) (cnmsql_archive_failing) == 1
      for: 10m
      labels: {severity: critical}
      annotations:
        summary: "unarchived binary logs will fill the {{ $labels.volume }} volume of {{ $labels.namespace }}/{{ $labels.instance }}"
        description: "Archiving fails, and at the current rate the {{ $labels.volume }} volume of {{ $labels.namespace }}/{{ $labels.instance }} is 95 % full within six hours."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlarchivebacklogfillsvolume
    - alert: CnmsqlArchiveForked
      expr: |-
        max by (namespace, cluster) (cnmsql_archive_forked) == 1
      for: 5m
      labels: {severity: info}
      annotations:
        summary: "the archive of {{ $labels.namespace }}/{{ $labels.cluster }} holds transactions that a failover left behind"
        description: "A former primary of {{ $labels.namespace }}/{{ $labels.cluster }} archived transactions that its successor never received. Recovery skips them."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlarchiveforked
    - alert: CnmsqlNotRecoverable
      expr: |-
        max by (namespace, cluster) (cnmsql_backup_recoverable) == 0
      for: 2h
      labels: {severity: critical}
      annotations:
        summary: "{{ $labels.namespace }}/{{ $labels.cluster }} cannot be recovered from its store"
        description: "For two hours {{ $labels.namespace }}/{{ $labels.cluster }} has had no base backup, or none that reaches the end of its archive."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlnotrecoverable
    - alert: CnmsqlBackupFailed
      expr: |-
        max by (namespace, cluster) (cnmsql_backup_last_failure_timestamp_seconds) > 0
        unless on (namespace, cluster)
        max by (namespace, cluster) (cnmsql_backup_last_success_timestamp_seconds)
        > max by (namespace, cluster) (cnmsql_backup_last_failure_timestamp_seconds)
      for: 15m
      labels: {severity: warning}
      annotations:
        summary: "the last backup of {{ $labels.namespace }}/{{ $labels.cluster }} failed"
        description: "A backup of {{ $labels.namespace }}/{{ $labels.cluster }} failed, and none has completed since."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlbackupfailed
    - alert: CnmsqlBackupTooOld
      expr: |-
        time() - (max by (namespace, cluster) (cnmsql_backup_last_success_timestamp_seconds) > 0) > 8 * 24 * 3600
      for: 1h
      labels: {severity: warning}
      annotations:
        summary: "the newest backup of {{ $labels.namespace }}/{{ $labels.cluster }} is more than eight days old"
        description: "The newest backup of {{ $labels.namespace }}/{{ $labels.cluster }} completed {{ $value | humanizeDuration }} ago."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlbackuptooold
    - alert: CnmsqlBackupVerificationFailed
      expr: |-
        max by (namespace, cluster) (cnmsql_backup_verification_failed) == 1
      for: 5m
      labels: {severity: critical}
      annotations:
        summary: "the test restore of {{ $labels.namespace }}/{{ $labels.cluster }} failed"
        description: "The last verification of the backups of {{ $labels.namespace }}/{{ $labels.cluster }} failed. A real recovery may fail in the same way."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlbackupverificationfailed
    - alert: CnmsqlBackupNotVerified
      expr: |-
        time() - (max by (namespace, cluster) (cnmsql_backup_last_verified_timestamp_seconds) > 0) > 35 * 24 * 3600
      for: 1h
      labels: {severity: info}
      annotations:
        summary: "the backups of {{ $labels.namespace }}/{{ $labels.cluster }} have not been verified for five weeks"
        description: "The last successful test restore of {{ $labels.namespace }}/{{ $labels.cluster }} was {{ $value | humanizeDuration }} ago."
        runbook_url: https://cnmsql.co/operator/docs/alerts.md#cnmsqlbackupnotverified
