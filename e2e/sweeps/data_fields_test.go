package sweeps

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// dataFieldSweeps cover the fields of a Cluster about backups and sources, and those of all other kinds.
func dataFieldSweeps() []sweep {
	return []sweep{backupSettingsSweep(), backupKindsSweep(), recoverySweep(), recoverIfExistsSweep(), importSweep(), replicaSourceSweep()}
}

func dataFieldsWithoutCase() map[specField]string {
	const (
		works    = "every admitted value works"
		ignored  = "it has no effect"
		limit    = "the server accepts every admitted value, which only restricts the account's clients"
		anyTable = "the MySQL of the sweep accepts a grant on a table that does not exist"
		identity = "it queries a cloud's metadata or token service, which the lab lacks"
	)
	reasons := map[specField]string{}
	for _, group := range []struct{ parent, fields, reason string }{
		{"Cluster.backup", "reclaimPolicy retentionPolicy target verification.enabled verification.schedule volumeStore.path", works},
		{"Cluster.backup", "xtrabackupOptions", ignored},
		{"Cluster.backup.continuousArchiving", "enabled targetRPOSeconds maxBinlogSizeMB binlogExpireSeconds onFullVolume", works},
		{"Cluster.backup.longTermRetention", "weekly monthly yearly", works},
		{"Cluster.backup.jobTemplate", "ttl labels annotations", works},
		{"Cluster.backup.jobTemplate", "tolerations", "a wrong one matters only if every node is tainted, and then acts as a wrong nodeSelector"},
		{"Cluster.backup.jobTemplate", "scratch.size", "the lab's smallest volume, 300 MiB, holds the data of a sweep"},
		{"Cluster.backup.objectStore", "path tls.insecureSkipVerify", works},
		{"Cluster.backup.objectStore", "credentials.inheritFromIAMRole credentials.workloadIdentity", identity},
		{"Cluster.backup.objectStore", "region signatureVersion", "which values fail depends on the server, and MinIO accepts all"},
		{"Cluster.backup.objectStore", "forcePathStyle", "false fails as a host name that does not resolve, which is the case for endpoint"},
		{"Cluster.backup.volumeSnapshot", "labels annotations online", works},
		{"Cluster.backup.volumeSnapshot", "cutTimeoutSeconds", "the least value, a second, is usually enough for the lab's driver"},
		{"Cluster.bootstrap.recovery", "recoveryTarget.targetImmediate", works},
		{"Cluster.bootstrap.initdb.import", "allowWritableSource", works},
		{"Cluster.replica", "self", "any name works while following; only a handover compares it, with the spec of a second Cluster"},
		{"Cluster.replica", "minApplyDelay", works},
		{"Restore", "undo.gtid", "admission refuses other text, and the Job a transaction that it cannot undo (TestAnUndoThatCannotBeExactChangesNothing)"},
		{"Restore", "undo.dryRun", "admission refuses it with into, and it changes no live table"},
		{"Restore", "undo.skipConflicts", "admission refuses it with into, and it only turns a refusal of the Job into a warning"},
		{"Restore", "skipUnsupported", "admission refuses it with exact, and it only turns a refusal of the Job into a warning"},
		{"Restore", "exact", "admission refuses its wrong combinations, and TestExactRestoreOnRealServers has the Job's refusals"},
		{"Backup", "online reclaimPolicy type", works},
		{"Backup", "target", "both values work, except for a snapshot that would block the primary, which fails at once as a wrong method does"},
		{"ScheduledBackup", "schedule fullSchedule timeZone suspend immediate backupOwnerReference retentionPolicy", works},
		{"ScheduledBackup", "successfulBackupsHistoryLimit failedBackupsHistoryLimit", works},
		{"ScheduledBackup", "method online reclaimPolicy target type", "it is only copied to each Backup"},
		{"Database", "ensure reclaimPolicy driftDetection users.ensure", works},
		{"DatabaseUser", "ensure reclaimPolicy driftDetection comment superuser", works},
		{"DatabaseUser", "maxUserConnections maxConnectionsPerHour maxQueriesPerHour maxUpdatesPerHour requireTLS", limit},
		{"DatabaseUser", "grants.privileges", "admission refuses those that the flavor lacks"},
		{"DatabaseUser", "grants.on grants.true", anyTable},
		{"Database", "users.grants", anyTable},
		{"ImageCatalog", "flavor", ignored},
		{"ClusterImageCatalog", "flavor", ignored},
	} {
		for _, field := range fieldsBelow(group.parent, group.fields) {
			reasons[field] = group.reason
		}
	}
	return reasons
}

// fieldsBelow prefixes names, which are separated by spaces.
func fieldsBelow(parent, names string) (fields []specField) {
	for name := range strings.FieldsSeq(names) {
		fields = append(fields, specField(parent+"."+name))
	}
	return fields
}

// wrongData is a wrong value in a T, and how a condition reports it.
type wrongData[T any] struct {
	// fields are as for fieldsBelow. The message must contain mention.
	fields, reason, mention string
	set                     func(*T)
}

func fieldsOfWrongData[T any](parent string, values []wrongData[T]) (fields []specField) {
	for _, v := range values {
		fields = append(fields, fieldsBelow(parent, v.fields)...)
	}
	return fields
}

func absentSecretKey() *api.SecretKeySelector {
	return &api.SecretKeySelector{Name: "absent", Key: "value"}
}

func (r *sweepRun) dataObjectMeta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: r.Namespace, Name: name}
}

func (r *sweepRun) demoObject() *api.Cluster {
	return &api.Cluster{ObjectMeta: r.dataObjectMeta(r.cluster.Name)}
}

// amendObject reads an object, and stores what change does to it.
func (r *sweepRun) amendObject(t *testing.T, o client.Object, change func()) {
	t.Helper()
	must(t, r.e.Client.Get(t.Context(), client.ObjectKeyFromObject(o), o))
	before := o.DeepCopyObject().(client.Object)
	change()
	must(t, r.e.Client.Patch(t.Context(), o, client.MergeFrom(before)))
}

func (r *sweepRun) amendDemo(t *testing.T, change func(*api.ClusterSpec)) {
	t.Helper()
	c := r.demoObject()
	r.amendObject(t, c, func() { change(&c.Spec) })
}

// deleteDataObject waits until the object's finalizers are done.
func (r *sweepRun) deleteDataObject(t *testing.T, o client.Object) {
	t.Helper()
	must(t, r.e.Client.Delete(t.Context(), o))
	must(t, framework.Await(t.Context(), o.GetName()+" to be deleted", judgeWithin, func(ctx context.Context) (bool, string, error) {
		err := r.e.Client.Get(ctx, client.ObjectKeyFromObject(o), o)
		return err != nil, fmt.Sprint(conditionsOfKind(o)), client.IgnoreNotFound(err)
	}))
}

// conditionNames checks that a condition reports a mistake in time. An empty reason matches any.
func (r *sweepRun) conditionNames(t *testing.T, o client.Object, kind, reason string, mentions ...string) {
	t.Helper()
	r.awaitDataCondition(t, o, kind, fmt.Sprintf("%s %q", reason, mentions), reportedWithin, func(c *metav1.Condition) bool {
		lacks := func(mention string) bool { return !strings.Contains(c.Message, mention) }
		return (reason == "" || c.Reason == reason) && !slices.ContainsFunc(mentions, lacks)
	})
}

// conditionsRecover waits until conditions are True.
func (r *sweepRun) conditionsRecover(t *testing.T, o client.Object, kinds ...string) {
	t.Helper()
	for _, kind := range kinds {
		r.awaitDataCondition(t, o, kind, "True", sweepWithin, func(c *metav1.Condition) bool { return c.Status == metav1.ConditionTrue })
	}
}

func (r *sweepRun) awaitDataCondition(t *testing.T, o client.Object, kind, want string, limit time.Duration, is func(*metav1.Condition) bool) {
	t.Helper()
	begun, what, seen := time.Now(), kind+" of "+o.GetName(), ""
	err := framework.Await(t.Context(), what+" to be "+want, limit, func(ctx context.Context) (bool, string, error) {
		err := r.e.Client.Get(ctx, client.ObjectKeyFromObject(o), o)
		c := meta.FindStatusCondition(conditionsOfKind(o), kind)
		if c == nil {
			return false, "no such condition", err
		}
		seen = c.Reason + ": " + c.Message
		return is(c), seen, err
	})
	if err != nil {
		t.Error(err)
		return
	}
	t.Logf("after %.0f s, %s is %s", time.Since(begun).Seconds(), what, seen)
}

func conditionsOfKind(o client.Object) []metav1.Condition {
	switch o := o.(type) {
	case *api.Cluster:
		return o.Status.Conditions
	case *api.Backup:
		return o.Status.Conditions
	case *api.ScheduledBackup:
		return o.Status.Conditions
	case *api.Restore:
		return o.Status.Conditions
	case *api.Database:
		return o.Status.Conditions
	case *api.DatabaseUser:
		return o.Status.Conditions
	}
	return nil
}

// sparingTheInstance adds to each case on a running Cluster the check that its only Pod is neither replaced nor restarted.
func sparingTheInstance(cases ...mistake) []mistake {
	for n, m := range cases {
		if m.atCreation != nil {
			continue
		}
		cases[n].commit = func(t *testing.T, r *sweepRun) {
			before := pod(t, r.e, r.cluster, "demo-1")
			m.commit(t, r)
			must(t, r.writer.AwaitAcknowledged(t.Context(), time.Now(), judgeWithin))
			after := pod(t, r.e, r.cluster, "demo-1")
			if after.UID != before.UID || after.DeletionTimestamp != nil ||
				after.Status.ContainerStatuses[0].RestartCount != before.Status.ContainerStatuses[0].RestartCount {
				t.Error("the mistake restarted the instance")
			}
		}
	}
	return cases
}
