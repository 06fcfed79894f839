package v1alpha1

// Condition types of a Cluster. True is the normal state, except for FailoverBlocked, Progressing, Degraded and
// Hibernated.
const (
	// ConditionReady: the primary is writable, or leads a replica cluster, and every instance is Ready.
	ConditionReady = "Ready"
	// ConditionProgressing: instances are being added or removed, or the primary is changing.
	ConditionProgressing = "Progressing"
	// ConditionDegraded: the Cluster has a fault, such as a missing or unhealthy instance.
	ConditionDegraded = "Degraded"
	// ConditionFailoverBlocked: the primary has failed and no replica may be promoted; the message gives the cause and
	// the remedy.
	ConditionFailoverBlocked = "FailoverBlocked"
	// ConditionSpecValid: the spec is valid; when False, the message names the field.
	ConditionSpecValid = "SpecValid"
	// ConditionAccountsReady: the internal MySQL accounts are intact; present only while they are damaged and for an
	// hour after a repair.
	ConditionAccountsReady = "AccountsReady"
	// ConditionCredentialsReady: the password Secrets exist and are complete.
	ConditionCredentialsReady = "CredentialsReady"
	// ConditionCertificatesReady: cert-manager has issued every certificate, and user-provided certificates are usable.
	ConditionCertificatesReady = "CertificatesReady"
	// ConditionServicesReady: the Services exist and match the spec.
	ConditionServicesReady = "ServicesReady"
	// ConditionLeaseReady: the primary Lease and each instance's ServiceAccount, Role and RoleBinding exist, which
	// instances need to take their roles. Group Replication needs no Lease.
	ConditionLeaseReady = "LeaseReady"
	// ConditionSemiSyncReady: semi-synchronous replication works as configured.
	ConditionSemiSyncReady = "SemiSyncReady"
	// ConditionFencingReady: the annotation mysql.cnmsql.co/fencing is valid, whether or not it fences an instance; the
	// message lists the fenced instances.
	ConditionFencingReady = "FencingReady"
	// ConditionReinitFollowed: the last mysql.cnmsql.co/reinit request is done or in progress; False while it waits and
	// for a while after a refusal, absent if there was no request.
	ConditionReinitFollowed = "ReinitFollowed"
	// ConditionRestartFollowed: the mysql.cnmsql.co/restart request is done or in progress; False while it waits or if
	// it names an unknown instance, absent without the annotation.
	ConditionRestartFollowed = "RestartFollowed"
	// ConditionHibernated: all instances are stopped or stopping, for mysql.cnmsql.co/hibernation or a rollout; False while
	// the request waits or the Cluster is waking, otherwise absent.
	ConditionHibernated = "Hibernated"
	// ConditionUpToDate: every Pod and volume matches the current spec.
	ConditionUpToDate = "UpToDate"
)

// Reasons of conditions.
const (
	// ReasonHealthy: the Cluster, or the feature that the condition covers, works as configured.
	ReasonHealthy = "Healthy"
	// ReasonProvisioning: instances are being created or removed; status.provisioning shows the progress.
	ReasonProvisioning = "Provisioning"
	// ReasonNoPrimary: the Cluster has no running primary yet.
	ReasonNoPrimary = "NoPrimary"
	// ReasonSwitchover: the primary role is moving from a running primary to a replica.
	ReasonSwitchover = "Switchover"
	// ReasonFailingOver: a replica is being promoted to replace the primary.
	ReasonFailingOver = "FailingOver"
	// ReasonInstancesNotReady: an instance is not Ready, and no more specific cause is known.
	ReasonInstancesNotReady = "InstancesNotReady"
	// ReasonImagePull: a node cannot pull the server image or the operator image.
	ReasonImagePull = "ImagePullFailed"
	// ReasonPodUnschedulable: a Pod cannot be scheduled, or does not start on its node.
	ReasonPodUnschedulable = "PodUnschedulable"
	// ReasonVolumeNotBound: a PVC is not bound to a volume.
	ReasonVolumeNotBound = "VolumeNotBound"
	// ReasonServerDoesNotStart: mysqld or its container fails to start; the message has the last error.
	ReasonServerDoesNotStart = "ServerDoesNotStart"
	// ReasonServerHung: mysqld runs but makes no progress; the message has the evidence.
	ReasonServerHung = "ServerHung"
	// ReasonReplicationBroken: a replica stopped with an error, cannot connect to the primary, or needs purged binary
	// logs.
	ReasonReplicationBroken = "ReplicationBroken"
	// ReasonDiverged: an instance has errant transactions, so it is out of every Service and is never promoted.
	ReasonDiverged = "Diverged"
	// ReasonReadOnlyBypassed: a MariaDB account has the READ ONLY ADMIN privilege, so it can write on replicas and on a
	// demoted primary.
	ReasonReadOnlyBypassed = "ReadOnlyBypassed"
	// ReasonUnloggedChanges: the instances have different tables, stored programs or accounts after the same
	// transactions, or a client has turned sql_log_bin off within the last hour.
	ReasonUnloggedChanges = "UnloggedChanges"
	// ReasonPrimaryUnreachable: the operator or clients get no response from the primary, but it is not known to have failed.
	ReasonPrimaryUnreachable = "PrimaryUnreachable"
	// ReasonPrimaryFailed: the primary has failed, and no replica has been promoted yet.
	ReasonPrimaryFailed = "PrimaryFailed"
	// ReasonNoSafeCandidate: no eligible replica is known to have all transactions of the others.
	ReasonNoSafeCandidate = "NoSafeCandidate"
	// ReasonFailoverBraked: the failover cooldown, failoverPolicy.minTimeBetweenFailovers, has not elapsed.
	ReasonFailoverBraked = "MinTimeBetweenFailovers"
	// ReasonHistoryUnreadable: the time of the last failover cannot be read, so the cooldown blocks the failover.
	ReasonHistoryUnreadable = "FailoverHistoryUnreadable"
	// ReasonWitnessesMissing: a committed transaction may exist only on the failed primary or on unreachable replicas.
	ReasonWitnessesMissing = "WitnessesMissing"
	// ReasonWitnessesAwaited: the failover is waiting a limited time for replicas that may be the only ones with an
	// acknowledged commit.
	ReasonWitnessesAwaited = "WaitingForWitnesses"
	// ReasonBootstrapRefused: the operator does not initialize an empty primary, because the Cluster had one or an
	// earlier Cluster of this name left data or instances.
	ReasonBootstrapRefused = "BootstrapRefused"
	// ReasonLeaseHeld: the failover is waiting for the old primary's lease or peer lease confirmations to expire.
	ReasonLeaseHeld = "LeaseHeld"
	// ReasonNotFailing: no failover is blocked.
	ReasonNotFailing = "NotFailing"
	// ReasonValid: the spec is valid.
	ReasonValid = "Valid"
	// ReasonInvalid: a spec field or an annotation is invalid.
	ReasonInvalid = "Invalid"
	// ReasonReconciled: the objects that the condition covers are in the desired state.
	ReasonReconciled = "Reconciled"
	// ReasonAccountsDamaged: an internal MySQL account was dropped or changed.
	ReasonAccountsDamaged = "AccountsDamaged"
	// ReasonAccountsRepaired: an instance manager restored the internal accounts from their Secrets.
	ReasonAccountsRepaired = "AccountsRepaired"
	// ReasonSecretMissing: a password Secret does not exist.
	ReasonSecretMissing = "CredentialSecretMissing"
	// ReasonSecretIncomplete: a password Secret has a missing, empty or invalid key.
	ReasonSecretIncomplete = "CredentialSecretIncomplete"
	// ReasonCertManagerMissing: cert-manager is not installed.
	ReasonCertManagerMissing = "CertManagerMissing"
	// ReasonCertificatePending: a certificate has not been issued yet, or is being reissued after a CA rotation.
	ReasonCertificatePending = "CertificatePending"
	// ReasonCertificateExpiring: a certificate is overdue for renewal, and connections fail once it expires.
	ReasonCertificateExpiring = "CertificateExpiring"
	// ReasonCertificateSecretMissing: a Secret that spec.certificates names does not exist.
	ReasonCertificateSecretMissing = "CertificateSecretMissing"
	// ReasonCertificateUnusable: a Secret or issuer that spec.certificates names is not usable for its purpose, so new
	// connections may fail.
	ReasonCertificateUnusable = "CertificateUnusable"
	// ReasonForeignObject: an object with a name that the operator needs exists and does not belong to this Cluster.
	ReasonForeignObject = "ForeignObject"
	// ReasonApplyFailed: the API server rejected an object or was unreachable; the operator retries.
	ReasonApplyFailed = "ApplyFailed"
	// ReasonTLSPending: the Services stay inside the Kubernetes cluster until every server requires TLS.
	ReasonTLSPending = "TLSPending"
	// ReasonSemiSyncOff: the primary commits without acknowledgements, so it may have the only copy of some writes.
	ReasonSemiSyncOff = "SemiSyncOff"
	// ReasonSemiSyncStalled: commits are blocked waiting for semi-sync acknowledgements.
	ReasonSemiSyncStalled = "SemiSyncStalled"
	// ReasonSemiSyncLowered: commits wait for fewer acknowledgements than minSyncReplicas, because replicas are
	// missing.
	ReasonSemiSyncLowered = "SemiSyncLowered"
	// ReasonRelayLogLost: a replica may have lost commits that it acknowledged, and has not caught up with the primary
	// yet. Until then, a failover counts it as unreachable.
	ReasonRelayLogLost = "RelayLogLost"
	// ReasonOutsidersAcknowledge: an external replica acknowledges commits, so a failover can lose them.
	ReasonOutsidersAcknowledge = "OutsidersAcknowledge"
	// ReasonSemiSyncNotConfigured: semi-synchronous replication is not enabled.
	ReasonSemiSyncNotConfigured = "NotConfigured"
	// ReasonPodsOutdated: instances run with an earlier spec and need a restart.
	ReasonPodsOutdated = "PodsOutdated"
	// ReasonConfigurationRefused: mysqld --validate-config rejected the new configuration, so instances keep the
	// previous one.
	ReasonConfigurationRefused = "ConfigurationRefused"
	// ReasonVolumeNotWritable: an instance's volume is full, read-only, failing or hung.
	ReasonVolumeNotWritable = "VolumeNotWritable"
	// ReasonCommitsWait: commits on the primary are stalled for a reason other than semi-sync.
	ReasonCommitsWait = "CommitsWait"
	// ReasonBehindMaxReadyLag: a replica's lag exceeds replication.maxReadyLag, so it serves no reads.
	ReasonBehindMaxReadyLag = "BehindMaxReadyLag"
	// ReasonReplicasStale: every replica in the -ro Service is more than 30s behind the primary.
	ReasonReplicasStale = "ReplicasStale"
	// ReasonFenced: an instance is fenced.
	ReasonFenced = "InstanceFenced"
	// ReasonNoneFenced: no instance is fenced.
	ReasonNoneFenced = "NoneFenced"
	// ReasonUnknownInstance: an annotation names an instance that does not exist. As an event: failoverPolicy does.
	ReasonUnknownInstance = "UnknownInstance"
	// ReasonConfigurationNotApplied: a running server does not have the configured settings yet, or a volume is smaller
	// than requested.
	ReasonConfigurationNotApplied = "ConfigurationNotApplied"
	// ReasonReinitialising: an instance's data is being deleted for a re-clone.
	ReasonReinitialising = "Reinitialising"
	// ReasonReinitialised: the instance's old data is deleted, and the instance is cloned again.
	ReasonReinitialised = "Reinitialised"
	// ReasonReinitWaits: a re-clone request is waiting; the message gives the cause.
	ReasonReinitWaits = "ReinitWaits"
	// ReasonReinitRefused: a re-clone request was refused; the message gives the cause.
	ReasonReinitRefused = "ReinitRefused"
	// ReasonRestarting: a rolling restart is in progress.
	ReasonRestarting = "Restarting"
	// ReasonRestartWaits: a rolling restart is waiting; the message gives the cause.
	ReasonRestartWaits = "RestartWaits"
	// ReasonRestarted: the requested restart is complete.
	ReasonRestarted = "Restarted"
	// ReasonHibernating: instances are being stopped for hibernation.
	ReasonHibernating = "Hibernating"
	// ReasonHibernated: the Cluster is hibernated, and no instance is running.
	ReasonHibernated = "Hibernated"
	// ReasonHibernationWaits: hibernation is waiting for a healthy primary.
	ReasonHibernationWaits = "HibernationWaits"
	// ReasonWaking: the Pods are being recreated after hibernation.
	ReasonWaking = "Waking"
)

// Reasons of events. Their messages are stable, so that events aggregate.
const (
	// EventInstanceCreated: the operator created an instance's Pod.
	EventInstanceCreated = "InstanceCreated"
	// EventInstanceDeleted: the operator deleted the Pod of a removed instance and kept its PVCs.
	EventInstanceDeleted = "InstanceDeleted"
	// EventInstanceReplaced: the operator recreated a Pod that exited or could not run, or a PVC that was never bound.
	// Or it replaces an instance for another storage class or a smaller volume.
	EventInstanceReplaced = "InstanceReplaced"
	// EventEstablished: all instances of a new Cluster are Ready for the first time.
	EventEstablished = "Established"
	// EventSwitchoverWaiting: a switchover is waiting for its target to catch up. Writes continue.
	EventSwitchoverWaiting = "SwitchoverWaiting"
	// EventSwitchoverStarted: a switchover started.
	EventSwitchoverStarted = "SwitchoverStarted"
	// EventSwitchoverRefused: a requested switchover was not started.
	EventSwitchoverRefused = "SwitchoverRefused"
	// EventSwitchoverAborted: a switchover was aborted, and the old primary continues or resumes.
	EventSwitchoverAborted = "SwitchoverAborted"
	// EventFailoverStarted: a replica is being promoted to replace the primary.
	EventFailoverStarted = "FailoverStarted"
	// EventFailoverBlocked: the primary has failed and no replica may be promoted.
	EventFailoverBlocked = "FailoverBlocked"
	// EventHistoryDropped: one of the two records of the last failover was invalid and was discarded.
	EventHistoryDropped = "FailoverHistoryDropped"
	// EventLossAccepted: an instance is being promoted with a data loss that a user accepted.
	EventLossAccepted = "LossAccepted"
	// EventAcceptLossRefused: the accepted loss is smaller than the actual loss, or the instance cannot be promoted.
	EventAcceptLossRefused = "AcceptLossRefused"
	// EventPromoted: an instance became the primary.
	EventPromoted = "Promoted"
	// EventPrimaryFailing: the primary is not serving, and failoverDelay has started.
	EventPrimaryFailing = "PrimaryFailing"
	// EventPrimaryRecovered: the primary recovered before a replica was promoted.
	EventPrimaryRecovered = "PrimaryRecovered"
	// EventPrimaryUnreachable: the operator cannot reach the primary.
	EventPrimaryUnreachable = "PrimaryUnreachable"
	// EventDiverged: errant transactions were found on an instance.
	EventDiverged = "Diverged"
	// EventGTIDsWithoutData: a replica logged statements that change no data, such as FLUSH. It needs no re-clone.
	EventGTIDsWithoutData = "GTIDsWithoutData"
	// EventRewound: a former primary rolled back commits that were never acknowledged, and saved them in a file.
	EventRewound = "Rewound"
	// EventMariaDBTimelineTruncated: status.mariadbTimeline reached 256 entries and dropped one that was still needed.
	EventMariaDBTimelineTruncated = "MariaDBTimelineTruncated"
	// EventReplicationBroken: a replica stopped replicating.
	EventReplicationBroken = "ReplicationBroken"
	// EventInvalidSpec: the spec is invalid.
	EventInvalidSpec = "InvalidSpec"
	// EventProvisioningFailed: an instance could not be created, initialized or cloned.
	EventProvisioningFailed = "ProvisioningFailed"
	// EventForeignObject: an object with a name that the operator needs does not belong to this Cluster.
	EventForeignObject = "ForeignObject"
	// EventApplyFailed: the API server rejected an object.
	EventApplyFailed = "ApplyFailed"
	// EventBootstrapRefused: the operator refused to initialize an empty primary.
	EventBootstrapRefused = "BootstrapRefused"
	// EventCommitsLetGo: the primary's clients were disconnected to release blocked commits so that a replica can be
	// cloned; none of those commits was reported as successful.
	EventCommitsLetGo = "CommitsLetGo"
	// EventRelayLogLost: a replica may have lost commits that it acknowledged; it fetches them from the primary again.
	EventRelayLogLost = "RelayLogLost"
	// EventVolumeNotWritable: the primary's volume is full, read-only, failing or hung.
	EventVolumeNotWritable = "VolumeNotWritable"
	// EventFenced: an instance was fenced.
	EventFenced = "InstanceFenced"
	// EventUnfenced: an instance was unfenced.
	EventUnfenced = "InstanceUnfenced"
	// EventFencingRefused: the fencing annotation names an instance that does not exist.
	EventFencingRefused = "FencingRefused"
	// EventAccountsDamaged: an internal MySQL account was dropped or changed.
	EventAccountsDamaged = "AccountsDamaged"
	// EventAccountsRepaired: an instance manager restored the internal accounts from their Secrets.
	EventAccountsRepaired = "AccountsRepaired"
	// EventCredentialsIncomplete: a password Secret is missing or incomplete.
	EventCredentialsIncomplete = "CredentialsIncomplete"
	// EventTLSNotRequired: an operator upgrade kept TLS optional for a Cluster with a LoadBalancer or NodePort Service.
	EventTLSNotRequired = "TLSNotRequired"
	// EventReinitialising: an instance's Pod and PVCs are being deleted for a re-clone.
	EventReinitialising = "Reinitialising"
	// EventDataDiscarded: an instance's old data is deleted, and the instance is cloned again.
	EventDataDiscarded = "DataDiscarded"
	// EventReinitRefused: a re-clone request was refused.
	EventReinitRefused = "ReinitRefused"
	// EventRestarting: a Pod was deleted for a requested restart, a rollout or an offline volume expansion.
	EventRestarting = "Restarting"
	// EventRestarted: the requested restart is complete.
	EventRestarted = "Restarted"
	// EventServerCrashed: an instance's mysqld or its container exited unexpectedly.
	EventServerCrashed = "ServerCrashed"
	// EventHibernating: all instances are being stopped for hibernation.
	EventHibernating = "Hibernating"
	// EventWaking: the Pods are being recreated after hibernation.
	EventWaking = "Waking"
)

// ReasonManagerOutdated means that an account cannot be locked or keep its password until the primary's instance manager
// is updated, as by kubectl cnmsql restart.
const ReasonManagerOutdated = "ManagerOutdated"
