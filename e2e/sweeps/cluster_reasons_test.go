package sweeps

import "strings"

// clusterFieldsWithoutCase says why no sweep sets a field to a wrong value.
func clusterFieldsWithoutCase() map[specField]string {
	all := map[specField]string{}
	for _, group := range []struct{ reason, fields string }{
		{"the operator does not act on it", `description inheritedMetadata.name serviceAccountTemplate.metadata.name`},
		{"admission refuses any value but the default", `imageCatalogRef.apiGroup nodeMaintenanceWindow.reusePVC
			managed.services.template.metadata.name managed.services.template.spec.externalName managed.services.template.spec.healthCheckNodePort`},
		{"it is immutable, so it cannot be corrected", `flavor replication.mode replication.serverIDBase replication.groupReplication.groupName`},
		{"it is a choice among fixed values that need nothing outside the spec", `affinity.enablePodAntiAffinity enablePDB enablePrimaryLease
			enableSuperuserAccess enableSwitchoverOnDrain failoverPolicy.autoReinit.cause failoverPolicy.fencing failoverPolicy.rewind logLevel
			maintenanceWindows.days managed.roles.ensure managed.roles.requireTLS managed.roles.superuser managed.services.additional.updateStrategy
			managed.services.disabledDefaultServices managed.services.instanceServices managed.services.template.spec.externalTrafficPolicy
			managed.services.template.spec.sessionAffinity monitoring.disableDefaultQueries monitoring.tls.enabled mysql.binlogFormat
			mysql.loadTimeZones mysql.semiSync.dataDurability mysql.semiSync.enabled mysql.semiSync.relayLogFlush mysql.tuning
			nodeMaintenanceWindow.inProgress primaryUpdateMethod primaryUpdateStrategy replication.groupReplication.consistency
			replication.groupReplication.exitStateAction replication.heartbeat.enabled volumeRetention`},
		{"it only fills other fields, which have their own cases", `profile`},
		{"it is a limit or a time that applies as given, so only a workload or a fault can show it to be unwise", `failoverDelay
			failoverPolicy.autoReinit.after failoverPolicy.failureTimeout failoverPolicy.maxReplicationLag failoverPolicy.maxTransactionsBehind
			failoverPolicy.minTimeBetweenFailovers failoverPolicy.primaryStabilityWindow managed.roles.maxConnectionsPerHour
			managed.roles.maxQueriesPerHour managed.roles.maxUpdatesPerHour managed.roles.maxUserConnections maxStartDelay maxStopDelay
			maxSwitchoverDelay minReadySeconds monitoring.metricsQueriesTTL mysql.semiSync.timeoutMillis passwordGracePeriod
			replication.groupReplication.autoRejoinTries replication.heartbeat.interval replication.maxReadyLag smartShutdownTimeout`},
		{"admission parses it, and it refers to no object", `maintenanceWindows.duration maintenanceWindows.start maintenanceWindows.timeZone
			managed.services.template.spec.loadBalancerSourceRanges`},
		{"admission checks it against the server's rules for names", `bootstrap.initdb.characterSet bootstrap.initdb.database bootstrap.initdb.owner`},
		{"admission checks it against the number of instances", `maxSyncReplicas minSyncReplicas`},
		{"admission checks its syntax, and other programs give it a meaning", `inheritedMetadata.labels
			managed.services.template.metadata.annotations managed.services.template.metadata.labels
			serviceAccountTemplate.metadata.annotations serviceAccountTemplate.metadata.labels`},
		{"it is wrong only when instances are absent, which belongs to the sweeps of names that drift", `failoverPolicy.neverPromote
			failoverPolicy.preferredPrimary managed.services.additional.selectorType`},
		{"a role is applied by the same code as a DatabaseUser with that name and host", `managed.roles.host managed.roles.name`},
		{"it is wrong only on tainted nodes, and sweeps share their nodes; see TestANodeFitsOnlyIfTheSchedulerCouldUseIt", `affinity.tolerations`},
		{"it gives Jobs only a placement with which the primary runs; see TestJobsMoveWithThePrimaryDuringARollout", `jobsInheritPlacement`},
		{"it acts only on a volume that fills, through the same expansion as size", `storage.maxSize binlogStorage.maxSize`},
		{"it is wrong only during an expansion by a driver that needs an unused volume", `storage.resizeInUseVolumes binlogStorage.resizeInUseVolumes`},
		{"the Cluster's CA signs any admitted name; with the user's certificate or issuer, the fault is in those", `certificates.serverAltDNSNames`},
		{"it acts only at an upgrade of the operator", `inPlaceInstanceManagerUpdates`},
		{"it acts only at a change of series; see TestAFailedCheckTouchesNothing", `upgrade.backupBeforeUpgrade`},
	} {
		for field := range strings.FieldsSeq(group.fields) {
			all[specField("Cluster."+field)] = group.reason
		}
	}
	return all
}
