package admissiontest

import (
	"maps"
	"slices"
)

// Refused are the writes that instances must not be allowed.
func Refused() []Write {
	return slices.Concat(foreignFields(), claims, members, beyondTheStatus, leases, pods)
}

// Fields holds, by field, status changes that an instance must not make. It covers every field.
var Fields = map[string]string{
	"observedGeneration":         `2`,
	"flavor":                     `percona`,
	"image":                      `"mysql:8.4"`,
	"serverVersion":              `"8.4.0"`,
	"managerProtocol":            `1`,
	"instances":                  `2`,
	"readyInstances":             `2`,
	"labelSelector":              `app=web`,
	"primaryKnows":               `[c1-2]`,
	"primaryKnowsID":             `7`,
	"instanceNames":              `[c1-2]`,
	"leavingInstance":            `c1-1`,
	"latestGeneratedNode":        `9`,
	"continuousArchiving":        `{enabled: true}`,
	"backup":                     `{archiveID: other}`,
	"lastRetentionRunTime":       `"2026-01-02T03:04:05Z"`,
	"recovery":                   `{backupID: other}`,
	"recoverySnapshot":           `{name: other}`,
	"targetPrimary":              `c1-3`,
	"targetPrimaryTimestamp":     `null`,
	"primaryTransition":          `null`,
	"catchUp":                    `{instance: c1-2, transactions: 1, since: "2026-01-02T03:30:00.000000Z", updatedAt: "2026-01-02T03:30:00.000000Z", applied: {count: 1, at: "2026-01-02T03:30:00.000000Z"}}`,
	"primaryFailingSince":        `"2026-01-02T03:30:00.000000Z"`,
	"demotionWait":               `{since: "2026-01-02T03:30:00.000000Z"}`,
	"primaryOpening":             `{since: "2026-01-02T03:30:00.000000Z"}`,
	"formerPrimary":              `{instance: c1-3, successor: 4}`,
	"primaryResumedAt":           `"2026-01-02T03:30:00.000000Z"`,
	"primaryShutdown":            `{generation: 4}`,
	"primaryUnroutedSince":       `"2026-01-02T03:30:00.000000Z"`,
	"primaryHealthySince":        `null`,
	"lastFailoverTimestamp":      `null`,
	"lastFailoverTarget":         `c1-2`,
	"lastFailoverGeneration":     `5`,
	"lastFailoverSettled":        `"2026-01-02T03:30:00Z"`,
	"lastElection":               `{verdict: none}`,
	"mariadbTimeline":            `[{generation: 4, instance: c1-1, serverID: 1}]`,
	"promotions":                 `[{generation: 4, instance: c1-1, lossless: true}]`,
	"rewinds":                    `[{instance: c1-1, generation: 4}]`,
	"neverPromote":               `[{instance: c1-3, generation: 1, state: Excluded}]`,
	"rollout":                    `{state: Halted, instances: [c1-1]}`,
	"failback":                   `{instance: c1-2, reason: none, attempts: 1, endedAt: "2026-01-02T03:30:00Z"}`,
	"autoReinit":                 `{generation: 4, checkedVolumes: {c1-2: u2}}`,
	"primaryLease":               `{holder: c1-2/u2}`,
	"semiSync":                   `{effective: 0}`,
	"groupReplication":           `{hasQuorum: true, primaryMember: c1-2}`,
	"replica":                    `{state: Promoted}`,
	"divergedInstances":          `[c1-1]`,
	"divergence":                 `[{instance: c1-1, gtidSet: "22222222-2222-2222-2222-222222222222:1", count: 1}]`,
	"fencedInstances":            `[c1-1]`,
	"downInstances":              `[c1-1]`,
	"placements":                 `[{instance: c1-1, podUID: a, node: b}]`,
	"followedRequests":           `{c1-1: 1}`,
	"stoppedInstances":           `[c1-1]`,
	"reinit":                     `[{instance: c1-3, claims: [{name: c1-3, uid: v3}], startedAt: "2026-01-02T03:30:00Z"}]`,
	"replicationBrokenInstances": `[c1-3]`,
	"replicationErrorByInstance": `{c1-3: ""}`,
	"staleReplicas":              `[c1-3]`,
	"missingTables":              `{c1-3: {names: shop, id: 0a1b}}`,
	"failedInstances":            `[c1-1]`,
	"provisioning":               `[{instance: c1-3, step: cloning}]`,
	"establishedAt":              `null`,
	"gtidExecutedByInstance":     `{c1-1: null}`,
	"gtidExecutedUpdatedAt":      `"2026-01-02T03:30:00Z"`,
	"gtidsWithoutData":           `{c1-2: "0-2-1"}`,
	"replicationLagByInstance":   `{c1-2: 0}`,
	"replicationLagUpdatedAt":    `"2026-01-02T03:30:00Z"`,
	"certificates":               `{expirations: {c1-ca: "2027-01-01T00:00:00Z"}}`,
	"passwords":                  `[{account: root, state: Applied}]`,
	"catalog":                    `{image: "evil:1", series: "8.4"}`,
	"nextMaintenanceWindow":      `{start: "2026-01-02T03:30:00Z", end: "2026-01-02T04:30:00Z"}`,
	"resizingPVC":                `[c1-1]`,
	"grownStorage":               `{size: 1Ti}`,
	"operatorExecutableHash":     `abc`,
	"executableHashByInstance":   `{demo-1: abc}`,
	"failedExecutable":           `{hash: abc, instance: demo-1, message: crashed}`,
	"reachedStorage":             `{size: 1Mi}`,
	"storage":                    `{step: {instance: c1-1, successor: c1-2}}`,
	"adoptedFrom":                `other`,
	"adoption":                   `{primary: c1-2}`,
	"managedRolesStatus":         `{byStatus: {reconciled: [reports]}}`,
	"accounts":                   `[{name: ann, host: "%", ownerKind: DatabaseUser, ownerName: ann}]`,
	"phase":                      `Ready`,
	"phaseReason":                `""`,
	"conditions":                 `[]`,
}

// foreignFields are promotions that would be accepted, except that they change one more field.
func foreignFields() (list []Write) {
	for _, field := range slices.Sorted(maps.Keys(Fields)) {
		list = append(list, Write{
			Name: "a promotion that changes " + field, By: Pod("c1-2", "u2"), To: ClusterStatus,
			Change: []string{promotion, `{status: {` + field + `: ` + Fields[field] + `}}`}, Refused: "status." + field + ": an instance may not change this",
		})
	}
	return list
}

const (
	// Messages of the CRD's own rules.
	byOne    = "must increase by 1, and only with a promotion"
	together = "is written only by the promoted instance"
	decided  = "must match the instance and generation in status.primaryTransition"
)

var claims = []Write{
	{
		Name: "a replica that is not the target", By: Pod("c1-3", "u3"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimary: c1-3}}`},
		Refused: "the instance to promote is c1-2, not c1-3", Rule: decided,
	},
	{
		Name: "a replica in the name of the target", By: Pod("c1-3", "u3"), To: ClusterStatus, Change: []string{promotion},
		Refused: "status.currentPrimary: c1-3 may name only itself, not c1-2",
	},
	{
		Name: "the target in the name of another", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimary: c1-3}}`},
		Refused: "status.currentPrimary: c1-2 may name only itself, not c1-3", Rule: decided,
	},
	{
		Name: "the old primary takes the role again", By: Pod("c1-1", "u1"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimary: c1-1}}`},
		Refused: "the instance to promote is c1-2, not c1-1", Rule: decided,
	},
	{
		Name: "a generation without a primary", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimary: null}}`},
		Refused: "status.currentPrimary: c1-2 may name only itself, not an empty value", Rule: byOne,
	},
	{
		Name: "a primary without a generation", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimaryGeneration: 4}}`},
		Refused: "status.currentPrimaryGeneration: must increase by 1: expected 5, got 4", Rule: together,
	},
	{
		Name: "two generations at once", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimaryGeneration: 6}}`},
		Refused: "must increase by 1: expected 5, got 6", Rule: byOne,
	},
	{
		Name: "a generation of the past", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimaryGeneration: 3}}`},
		Refused: "must increase by 1: expected 5, got 3", Rule: byOne,
	},
	{
		Name: "no generation any more", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimaryGeneration: null}}`},
		Refused: "must increase by 1: expected 5, got 0", Rule: byOne,
	},
	{
		Name: "a promotion without its time", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimaryTimestamp: null}}`},
		Refused: "status.currentPrimaryTimestamp: is required for a promotion",
	},
	{
		Name: "a promotion without a transition", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Before: []string{`{status: {primaryTransition: null}}`}, Refused: "no change of primary is in progress", Rule: decided,
	},
	{
		Name: "a promotion before the election", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Before: []string{`{status: {primaryTransition: {kind: failover, cause: unreachable, to: "", deadline: null}}}`}, Refused: "no instance is elected until the old primary has stopped", Rule: decided,
	},
	{
		Name: "the user has requested it, and the operator has not agreed", By: Pod("c1-3", "u3"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimary: c1-3}}`},
		Before: []string{`{status: {primaryTransition: null, targetPrimary: c1-3}}`}, Refused: "no change of primary is in progress", Rule: decided,
	},
	{
		Name: "the target is another instance", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Before: []string{`{status: {primaryTransition: {to: c1-3}}}`}, Refused: "the instance to promote is c1-3, not c1-2", Rule: decided,
	},
	{
		Name: "a promotion that has been made already", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Before: []string{`{status: {primaryTransition: {generation: 4}}}`}, Refused: "status.primaryTransition is for generation 4, but the next generation is 5", Rule: decided,
	},
	{
		Name: "a transition of another time", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Before: []string{`{status: {primaryTransition: {generation: 7}}}`}, Refused: "status.primaryTransition is for generation 7", Rule: decided,
	},
	{
		Name: "an instance that was removed", By: Pod("c1-4", "u4"), To: ClusterStatus, Change: []string{promotion, `{status: {currentPrimary: c1-4}}`},
		Refused: "c1-4 is no longer an instance of this Cluster", Rule: decided,
	},
	{
		Name: "a target that was removed", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Before: []string{`{status: {instanceNames: [c1-1, c1-3]}}`}, Refused: "c1-2 is no longer an instance of this Cluster",
	},
	{
		Name: "no instances are known", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Before: []string{`{status: {instanceNames: null}}`}, Refused: "c1-2 is no longer an instance of this Cluster",
	},
	{
		Name: "an instance of another Cluster", By: Pod("c2-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Refused: "is an instance of Cluster " + Namespace + "/c2 and may not write to Cluster " + Namespace + "/c1",
	},
	{
		Name: "an instance of a Cluster whose name is longer", By: Pod("c1-2-2", "u2"), To: ClusterStatus, Change: []string{promotion},
		Refused: "is an instance of Cluster " + Namespace + "/c1-2 and",
	},
	{
		Name: "an instance of the same name in another namespace", By: Account(Elsewhere, "c1-2-instance"), To: ClusterStatus, Change: []string{promotion},
		Refused: "c1-2-instance of namespace " + Elsewhere + " is an instance of Cluster " + Elsewhere + "/c1",
	},
	{
		Name: "what the primary had executed, later", By: Pod("c1-1", "u1"), To: ClusterStatus, Change: []string{`{status: {promotionGTIDExecuted: "11111111-1111-1111-1111-111111111111:1-2"}}`},
		Refused: "the instance to promote is c1-2, not c1-1",
	},
	{Name: "nothing", By: Pod("c1-2", "u2"), To: ClusterStatus, Refused: "c1-2 may name only itself, not c1-1"},
	{Name: "no status any more", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{`{status: null}`}, Refused: "an instance may not change this", Rule: byOne},
}

const (
	promotionAlone  = "may write only its own promotion"
	neitherSpecNor  = "an instance may not change the spec or metadata of its Cluster"
	nothingOfAPod   = "an instance may not write to Pods"
	ownLabels       = `{metadata: {labels: {team: other}}}`
	ownAnnotation   = `{metadata: {annotations: {mysql.cnmsql.co/accept-loss: "c1-2="}}}`
	ownFinalizer    = `{metadata: {finalizers: [example.com/kept]}}`
	owner           = `{metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: x, uid: x}]}}`
	otherImage      = `{spec: {imageName: "mysql:8.4"}}`
	withoutOneLabel = `{metadata: {labels: {app.kubernetes.io/managed-by: null}}}`
)

var beyondTheStatus = []Write{
	{Name: "a label, with the status", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, ownLabels}, Refused: neitherSpecNor, Dropped: true},
	{Name: "an annotation, with the status", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, ownAnnotation}, Refused: neitherSpecNor, Dropped: true},
	{Name: "no annotations, with the status", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, `{metadata: {annotations: null}}`}, Refused: neitherSpecNor, Dropped: true},
	{Name: "a finalizer, with the status", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, ownFinalizer}, Refused: neitherSpecNor, Dropped: true},
	{Name: "an owner, with the status", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, owner}, Refused: neitherSpecNor, Dropped: true},
	{Name: "an image, with the status", By: Pod("c1-2", "u2"), To: ClusterStatus, Change: []string{promotion, otherImage}, Refused: neitherSpecNor, Dropped: true},
	{Name: "a label of the Cluster", By: Pod("c1-2", "u2"), To: Cluster, Change: []string{ownLabels}, Refused: promotionAlone},
	{Name: "an annotation of the Cluster", By: Pod("c1-2", "u2"), To: Cluster, Change: []string{ownAnnotation}, Refused: promotionAlone},
	{Name: "a request to re-clone another instance", By: Pod("c1-2", "u2"), To: Cluster, Change: []string{`{metadata: {annotations: {mysql.cnmsql.co/reinit: c1-3}}}`}, Refused: promotionAlone},
	{Name: "a finalizer of the Cluster", By: Pod("c1-2", "u2"), To: Cluster, Change: []string{ownFinalizer}, Refused: promotionAlone},
	{Name: "an owner of the Cluster", By: Pod("c1-2", "u2"), To: Cluster, Change: []string{owner}, Refused: promotionAlone},
	{Name: "an image of the Cluster", By: Pod("c1-2", "u2"), To: Cluster, Change: []string{otherImage}, Refused: promotionAlone},
	{Name: "fewer instances", By: Pod("c1-2", "u2"), To: Cluster, Change: []string{`{spec: {instances: 1}}`}, Refused: promotionAlone},
	{Name: "the Cluster is deleted", By: Pod("c1-2", "u2"), To: Cluster, Verb: Delete, Refused: promotionAlone},
}

var leases = []Write{
	{Name: "the Lease for another", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, `{spec: {holderIdentity: c1-3/u3}}`}, Refused: "c1-2 may acquire the Lease only for itself, as c1-2/u2, not as c1-3/u3"},
	{Name: "the Lease for another Pod of the same name", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, `{spec: {holderIdentity: c1-2/u0}}`}, Refused: "as c1-2/u2, not as c1-2/u0"},
	{Name: "the Lease for an instance whose name is longer", By: Instance("c1-2"), To: PrimaryLease, Change: []string{taking, `{spec: {holderIdentity: c1-22/u3}}`}, Refused: "as c1-2/<UID of its Pod>, not as c1-22/u3"},
	{Name: "another's Lease is released", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{free}, Refused: "the Lease is held by c1-1/u1, so c1-2 cannot release it"},
	{Name: "the Lease of its predecessor is released", By: Pod("c1-1", "u9"), To: PrimaryLease, Change: []string{free}, Refused: "the Lease is held by c1-1/u1"},
	{Name: "another's Lease is renewed", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{renewal}, Refused: "c1-2 may acquire the Lease only for itself"},
	{Name: "a free Lease is renewed", By: Pod("c1-1", "u1"), To: PrimaryLease, Before: []string{free}, Change: []string{renewal}, Refused: "the Lease is free"},
	{Name: "the Lease of another Cluster", By: Pod("c2-2", "u2"), To: PrimaryLease, Change: []string{taking, `{spec: {holderIdentity: c2-2/u2}}`}, Refused: "may write only Lease " + Namespace + "/c2-primary, not"},
	{Name: "the Lease of another namespace", By: Account(Elsewhere, "c1-2-instance"), To: PrimaryLease, Change: []string{taking}, Refused: "may write only Lease " + Elsewhere + "/c1-primary, not"},
	{Name: "no label any more", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, `{metadata: {labels: null}}`}, Refused: "an instance may not change metadata"},
	{Name: "a label less", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, withoutOneLabel}, Refused: "an instance may not change metadata"},
	{Name: "a label of the Lease", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, ownLabels}, Refused: "an instance may not change metadata"},
	{Name: "a finalizer of the Lease", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, ownFinalizer}, Refused: "an instance may not change metadata"},
	{Name: "an owner of the Lease", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, owner}, Refused: "an instance may not change metadata"},
	{Name: "a foreign annotation", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, `{metadata: {annotations: {example.com/note: x}}}`}, Refused: "metadata.annotations: an instance may not change example.com/note"},
	{Name: "a handoff without releasing the Lease", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, `{metadata: {annotations: {mysql.cnmsql.co/handoff-attempt: a5}}}`}, Refused: "only the holder may write a handoff"},
	{Name: "another's handoff, written while acquiring the Lease", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, `{metadata: {annotations: {mysql.cnmsql.co/handoff-gtid: ""}}}`}, Refused: "only the holder may write a handoff"},
	{Name: "a handoff is removed", By: Pod("c1-2", "u2"), To: PrimaryLease, Before: []string{free}, Change: []string{taking, `{metadata: {annotations: null}}`}, Refused: "only the holder may write a handoff"},
	{Name: "a re-assertion is recorded while acquiring the Lease", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, `{metadata: {annotations: {mysql.cnmsql.co/reasserted: x}}}`}, Refused: "mysql.cnmsql.co/reasserted may be written only by the holder"},
	{Name: "a source's loss is recorded while acquiring the Lease", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, sourceLoss}, Refused: "mysql.cnmsql.co/source-loss may be written only by the holder"},
	{Name: "a skipped change is recorded while acquiring the Lease", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, leftOut}, Refused: "mysql.cnmsql.co/left-out may be written only by the holder"},
	{Name: "the Lease for an hour", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, `{spec: {leaseDurationSeconds: 3600}}`}, Refused: "spec.leaseDurationSeconds: must be 15"},
	{Name: "a Lease without a duration", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, `{spec: {leaseDurationSeconds: null}}`}, Refused: "spec.leaseDurationSeconds: must be 15"},
	{Name: "the Lease is acquired without counting the transition", By: Pod("c1-2", "u2"), To: PrimaryLease, Change: []string{taking, `{spec: {leaseTransitions: 3}}`}, Refused: "spec.leaseTransitions: must count changes of holder: expected 4"},
	{Name: "the transition count is reset", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, `{spec: {leaseTransitions: 0}}`}, Refused: "expected 3"},
	{Name: "the holder changes the time at which it acquired the Lease", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, `{spec: {acquireTime: "2026-01-02T03:30:05.000001Z"}}`}, Refused: "spec.acquireTime: may change only when the holder changes"},
	{Name: "a coordinated election", By: Pod("c1-1", "u1"), To: PrimaryLease, Change: []string{renewal, `{spec: {strategy: OldestEmulationVersion}}`}, Refused: "spec.strategy: an instance may not change this", Dropped: true},
	{Name: "the Lease is deleted", By: Pod("c1-1", "u1"), To: PrimaryLease, Verb: Delete, Refused: "an instance may not create or delete a Lease"},
}

var pods = []Write{
	{Name: "the primary's label on its own Pod", By: Pod("c1-2", "u2"), To: ReplicaPod, Change: []string{`{metadata: {labels: {mysql.cnmsql.co/role: primary}}}`}, Refused: nothingOfAPod},
	{Name: "no label on its own Pod", By: Pod("c1-2", "u2"), To: ReplicaPod, Change: []string{`{metadata: {labels: null}}`}, Refused: nothingOfAPod},
	{Name: "the Cluster's label on a Pod that is another's", By: Pod("c1-2", "u2"), To: ReplicaPod, Before: []string{`{metadata: {labels: null}}`}, Change: []string{`{metadata: {labels: {mysql.cnmsql.co/cluster: c1}}}`}, Refused: nothingOfAPod},
	{Name: "a label on another's Pod", By: Pod("c1-1", "u1"), To: ReplicaPod, Change: []string{`{metadata: {labels: {mysql.cnmsql.co/role: null}}}`}, Refused: nothingOfAPod},
	{Name: "an annotation of its own Pod", By: Pod("c1-2", "u2"), To: ReplicaPod, Change: []string{`{metadata: {annotations: {mysql.cnmsql.co/fencing: "true"}}}`}, Refused: nothingOfAPod},
	{Name: "an owner of its own Pod", By: Pod("c1-2", "u2"), To: ReplicaPod, Change: []string{owner}, Refused: nothingOfAPod},
	{Name: "a finalizer of its own Pod", By: Pod("c1-2", "u2"), To: ReplicaPod, Change: []string{ownFinalizer}, Refused: nothingOfAPod},
	{Name: "another image in its own Pod", By: Pod("c1-2", "u2"), To: ReplicaPod, Change: []string{`{spec: {containers: [{name: mysql, image: "mysql:8.4"}]}}`}, Refused: nothingOfAPod},
	{Name: "a deadline that stops its own Pod", By: Pod("c1-2", "u2"), To: ReplicaPod, Change: []string{`{spec: {activeDeadlineSeconds: 1}}`}, Refused: nothingOfAPod},
	{Name: "the status of its own Pod", By: Pod("c1-2", "u2"), To: ReplicaStatus, Change: []string{`{status: {message: ready}}`}, Refused: nothingOfAPod},
	{
		Name: "an ephemeral container in its own Pod", By: Pod("c1-2", "u2"), To: ReplicaDebugged,
		Change:  []string{`{spec: {ephemeralContainers: [{name: shell, image: busybox, imagePullPolicy: Always, terminationMessagePolicy: File}]}}`},
		Refused: nothingOfAPod,
	},
	{Name: "another's Pod is deleted", By: Pod("c1-1", "u1"), To: ReplicaPod, Verb: Delete, Refused: nothingOfAPod},
}
