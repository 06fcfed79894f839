package suite

import (
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// Tests that affect only their own Cluster mostly wait, so they run in parallel. Tests that affect the operator, the
// nodes or the API server do not belong here.
func TestOnClustersOfTheirOwn(t *testing.T) {
	environment(t)
	running, begun := make(chan struct{}, atOnce), make(chan struct{})
	close(begun)
	// aside starts a test once the earlier ones have started. go test alone would choose its own order.
	aside := func(name string, test func(*testing.T)) {
		t.Run(name, func(t *testing.T) {
			before, now := begun, make(chan struct{})
			begun = now
			t.Parallel()
			<-before
			running <- struct{}{}
			close(now)
			defer func() { <-running }()
			test(t)
		})
	}
	// The longest come first, so that none runs alone at the end.
	aside("a deleted namespace is recovered from the bucket", extended(featureBackup).of(aDeletedNamespaceIsRecoveredFromTheBucket))
	aside("one after the other on the second Cluster", onTheSecondCluster)
	aside("one after the other on the shared Cluster", onTheSharedCluster)
	aside("one after the other on a Cluster of two", onAClusterOfTwo)
	aside("a group switches over and fails over", quick(featureGroup).of(aGroupSwitchesOverAndFailsOver))
	aside("MariaDB switches over and fails over", quick(featureMariaDB).of(mariadbSwitchesOverAndFailsOver))
	aside("a partition without semi-sync ends in an accepted loss", extended(featureFailover).of(aPartitionWithoutSemiSyncEndsInAnAcceptedLoss))
	aside("MariaDB keeps its guards", extended(featureMariaDB).of(mariadbKeepsItsGuards))
	aside("a forked MariaDB primary is diverged although it is behind", extended(featureMariaDB).of(aForkedMariaDBPrimaryIsDivergedAlthoughItIsBehind))
	aside("the oldest MariaDB fails over and is upgraded", extended(featureMariaDB).of(theOldestMariaDBFailsOverAndIsUpgraded))
	aside("a diverged replica is re-cloned automatically", extended(featureMaintenance).of(divergedReplicaIsReclonedAutomatically))
	aside("a diverged member is re-cloned automatically", extended(featureGroup).of(divergedMemberIsReclonedAutomatically))
	aside("a dead branch is neither recovered nor elected", extended(featureBackup).of(aDeadBranchIsNeitherRecoveredNorElected))
	aside("a point in time is recovered from a differential backup", extended(featureBackup).of(aPointInTimeIsRecoveredFromADifferentialBackup))
	aside("a Cluster is recovered from Azure", extended(featureBackup).of(aClusterIsRecoveredFromAzure))
	aside("a Cluster is recovered from GCS", extended(featureBackup).of(aClusterIsRecoveredFromGCS))
	aside("Recoverable heals after a reset and a replaced key", extended(featureBackup).of(recoverableHealsAfterAResetAndAReplacedKey))
	aside("a volume store serves backups from schedule to deletion", extended(featureBackup).of(aVolumeStoreServesBackupsFromScheduleToDeletion))
	aside("what is wrong is named and corrected", extended(featureCluster).of(correctedStepByStep))
	aside("the quick start runs as written", extended(featureOperator).of(quickStartRunsAsWritten))
	aside("certificates change under writes", extended(featureSecurity).of(certificatesChangeUnderWrites))
	aside("a storage class without a provisioner is reported", extended(featureCluster).of(missingProvisionerIsReported))
	aside("the webhooks' certificate is renewed unnoticed", extended(featureSecurity).of(theWebhooksCertificateIsRenewedUnnoticed))
	aside("a Cluster that is deleted and recreated at once is a new one", extended(featureCluster).of(recreatedClusterIsNew))
}

// disturbance is a test on a Cluster of three that is Ready before and after.
type disturbance struct {
	name string
	test func(*testing.T, *framework.Environment, client.ObjectKey)
	tier tier
}

func onTheSharedCluster(t *testing.T) {
	inTurn(t, first, []disturbance{
		{"a rollout switches over once", rolloutSwitchesOverOnce, quick(featureOperations)},
		{"a write through rw is read through ro", aWriteThroughRWIsReadThroughRO, quick(featureCluster)},
		{"Services are added, disabled and reverted", servicesAreAddedDisabledAndReverted, quick(featureCluster)},
		{"the Role of the manual is enough for the plugin", theRoleOfTheManualIsEnoughForThePlugin, quick(featureSecurity)},
		{"a client that writes to the former primary is disconnected", writerOnFormerPrimaryIsDisconnected, extended(featureFailover)},
		{"a switchover waits for a lagging replica", aSwitchoverWaitsForALaggingReplica, extended(featureFailover)},
		{"a fenced primary fails over and keeps its Pod", aFencedPrimaryFailsOverAndKeepsItsPod, extended(featureMaintenance)},
		{"fences of all instances lose nothing", fencesOfAllInstancesLoseNothing, extended(featureMaintenance)},
		{"a replica that needs purged binary logs is reported and re-cloned", replicaBehindPurgeIsRecloned, extended(featureMaintenance)},
		{"a killed manager of the primary loses nothing", killedManagerOfThePrimaryLosesNothing, extended(featureFailover)},
		{"a killed server of a replica affects no client", killedReplicaAffectsNoClient, extended(featureFailover)},
		{"all Pods deleted at once come back with everything", allPodsDeletedAtOnceComeBackWithEverything, extended(featureFailover)},
		{"a partitioned primary is replaced and acknowledges nothing", partitionedPrimaryIsReplaced, quick(featureFailover)},
		{"a hung server of the primary is replaced and loses nothing", hungServerOfThePrimaryIsReplacedAndLosesNothing, quick(featureFailover)},
	})
}

func onTheSecondCluster(t *testing.T) {
	e := environment(t)
	t.Cleanup(func() { remove(t, e, client.ObjectKey{Namespace: namespace, Name: second}) })
	inTurn(t, second, []disturbance{
		{"it shrinks and grows under writes", itShrinksAndGrowsUnderWrites, extended(featureCluster)},
		{"a restart waits for a spec that servers can start with", restartWaitsForValidSpec, extended(featureMaintenance)},
		{"a fenced replica is out of service until the fence ends", aFencedReplicaIsOutOfServiceUntilTheFenceEnds, extended(featureMaintenance)},
		{"a replica beyond the lag limit is not routed until it has caught up", laggingReplicaIsNotRouted, extended(featureCluster)},
		{"commits wait for as many replicas as there are", commitsWaitForAsManyReplicasAsThereAre, extended(featureFailover)},
		{"with required durability commits wait for all", withRequiredDurabilityCommitsWaitForAll, extended(featureFailover)},
		{"a diverged replica is re-cloned on request", divergedReplicaIsRecloned, extended(featureMaintenance)},
		{"a Pod of the primary that is deleted at once loses nothing", podOfThePrimaryDeletedAtOnceLosesNothing, extended(featureFailover)},
		{"a primary that loses its volume is replaced and comes back as a replica", primaryThatLosesItsVolumeIsReplacedAndComesBackAsAReplica, extended(featureFailover)},
	})
}

// onAClusterOfTwo runs the tests in which every commit waits for the only replica. Any of them can run alone. The first
// needs a new Cluster and the last demotes it, so new tests go between them.
func onAClusterOfTwo(t *testing.T) {
	const duringBootstrap = "an application that writes from the start does not block the bootstrap"
	all := slices.DeleteFunc([]disturbance{
		{duringBootstrap, earlyWritesDoNotBlockBootstrap, quick(featureCluster)},
		{"waiting commits do not block the re-clone of the only replica", onlyReplicaIsReclonedUnderWrites, extended(featureMaintenance)},
		{"a primary that restarts in place has its replica back at once", replicaReconnectsAfterPrimaryRestart, extended(featureFailover)},
		{"a replica with damaged data is reported, left alone, and re-cloned on request", damagedReplicaIsRecloned, extended(featureMaintenance)},
		{"a restart switches over before it deletes the primary's Pod", restartSwitchesOverFirst, quick(featureMaintenance)},
		{"a new Cluster is recovered from its backup and archive", aNewClusterIsRecovered, quick(featureBackup)},
		{"a replica cluster takes over", aReplicaClusterTakesOver, quick(featureReplica)},
	}, func(d disturbance) bool { return !d.tier.selected() })
	if len(all) == 0 {
		t.Skip("no test on this Cluster is selected")
	}
	e := environment(t)
	key := create(t, e, newCluster("two", 2))
	for _, d := range all {
		passed := t.Run(d.name, func(t *testing.T) {
			if d.name != duringBootstrap {
				ready(t, e, key)
			}
			d.test(t, e, key)
		})
		if !passed {
			logStatus(t, e, key)
			return
		}
	}
}

// inTurn disturbs one Cluster, always in the same order.
func inTurn(t *testing.T, cluster string, all []disturbance) {
	for _, d := range all {
		t.Run(d.name, func(t *testing.T) {
			d.tier.require(t)
			e, key := ofThree(t, cluster)
			d.test(t, e, key)
		})
	}
}
