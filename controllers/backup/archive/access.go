package archive

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/internal/protocol"
)

// storeAccessible is the condition StoreAccessible; nil while no instance could have checked a store.
func storeAccessible(f *facts) *metav1.Condition {
	if !f.cluster.BackupStore().IsSet() {
		return nil
	}
	before := meta.FindStatusCondition(f.cluster.Status.Conditions, api.ConditionStoreAccessible)
	if f.storeProblem.blocks() {
		return nil // The instances have earlier settings, and another condition reports the problem.
	}
	if f.awaitsVolumeStore(before) {
		return condition(metav1.ConditionUnknown, api.ReasonStoreNotChecked, f.storeProblem.message)
	}
	if failure := f.accessFailure(); failure != nil {
		return failure
	}
	var passed, pending []string
	var oldVersions, expiry string
	for _, instance := range f.cluster.Status.InstanceNames {
		switch report := f.reports[instance]; {
		case report == nil:
		case report.StoreAccess == nil:
			pending = append(pending, instance)
		default:
			passed, oldVersions = append(passed, instance), max(oldVersions, report.StoreAccess.OldVersions)
			expiry = max(expiry, report.StoreAccess.Expiry)
		}
	}
	switch {
	case len(passed)+len(pending) == 0 && before == nil:
		return nil
	case f.cluster.Hibernated():
		return condition(metav1.ConditionUnknown, api.ReasonHibernated, "the Cluster is hibernated")
	case expiry != "":
		return condition(metav1.ConditionTrue, string(protocol.CauseStoreMisconfigured), expiry)
	case oldVersions != "":
		return condition(metav1.ConditionTrue, api.ReasonOldVersionsKept, oldVersions)
	case len(passed) > 0 && len(pending) == 0:
		return condition(metav1.ConditionTrue, api.ReasonStoreChecked, "every running instance can use the backup store")
	case before != nil && before.ObservedGeneration == f.cluster.Generation:
		return before // A restart causes no write.
	}
	return condition(metav1.ConditionUnknown, api.ReasonStoreNotChecked, "waiting for the instances to check the backup store")
}

// awaitsVolumeStore reports whether the store's server has not been available since the spec changed. The instances'
// reports are then about earlier settings.
func (f *facts) awaitsVolumeStore(before *metav1.Condition) bool {
	checked := before != nil && before.Status != metav1.ConditionUnknown && before.ObservedGeneration == f.cluster.Generation
	return f.storeProblem.waits() && f.cluster.BackupStore().VolumeStore != nil && !checked
}

// accessFailure describes the first instance that cannot use the store, and names the others; nil if there is none.
func (f *facts) accessFailure() *metav1.Condition {
	failures := map[string]*metav1.Condition{}
	for _, instance := range f.cluster.Status.InstanceNames {
		var access *protocol.StoreAccess
		if report := f.reports[instance]; report != nil {
			access = report.StoreAccess
		}
		switch id := f.identities[instance]; {
		case bootstrap.Pending(f.cluster): // The identities are for the source's store.
			if access != nil && access.Failure != nil {
				failures[instance] = condition(metav1.ConditionFalse, string(access.Failure.Cause), access.Failure.Message)
			}
		case access != nil && access.Failure != nil:
			failures[instance] = f.storeFailure(instance, *access.Failure)
		case id.outdated() && (id.role != "" || access == nil): // Without any role, a Pod may pass with its node's.
			failures[instance] = f.restartForRole(instance)
		}
	}
	failing := slices.DeleteFunc(slices.Clone(f.cluster.Status.InstanceNames), func(name string) bool { return failures[name] == nil })
	if len(failing) == 0 {
		return nil
	}
	first := failures[failing[0]]
	return condition(metav1.ConditionFalse, first.Reason, strings.Join(failing, ", ")+": "+first.Message)
}
