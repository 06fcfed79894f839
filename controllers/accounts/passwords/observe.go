package passwords

import (
	"context"
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

func secretNames(o client.Object) []string {
	c, ok := o.(*api.Cluster)
	if !ok {
		return nil
	}
	return []string{c.RootSecretName(), c.AppSecretName(), c.ReplicationSecretName(), c.ControlSecretName(), c.AppliedPasswordsSecretName()}
}

// observe reads the record before the Secrets, so that a record never moves back to an older value.
func (r *reconciler) observe(ctx context.Context, c *api.Cluster) (facts, stored, error) {
	s, err := load(ctx, r.live, c)
	if err != nil {
		return facts{}, s, err
	}
	f := facts{cluster: c, now: r.now(), record: s.record, reports: r.reports(c)}
	if f.secrets, err = credentials.Logins(ctx, r.live, c); err != nil {
		return f, s, err
	}
	if s.Accounts[api.BuiltinReplication].Phase == protocol.PhaseUse {
		err = r.observeBackups(ctx, &f)
	}
	f.version = f.request(s).Version
	return f, s, err
}

func (r *reconciler) reports(c *api.Cluster) map[string]*protocol.Report {
	reports := map[string]*protocol.Report{}
	for _, name := range c.Status.InstanceNames {
		if report, age, ok := r.instances.Report(client.ObjectKeyFromObject(c), name); ok && age <= protocol.SilentAfter {
			reports[name] = &report
		}
	}
	return reports
}

func (r *reconciler) observeBackups(ctx context.Context, f *facts) error {
	var all batchv1.JobList
	err := r.live.List(ctx, &all, client.InNamespace(f.cluster.Namespace), client.MatchingLabels{api.LabelCluster: f.cluster.Name})
	if err != nil && !apierrors.IsForbidden(err) { // an operator without this right runs no backups
		return fmt.Errorf("listing the backup Jobs: %w", err)
	}
	for i := range all.Items {
		job := &all.Items[i]
		if jobs.BackingUp(job) && (f.oldestBackup.IsZero() || job.CreationTimestamp.Time.Before(f.oldestBackup)) {
			f.oldestBackup = job.CreationTimestamp.Time
		}
	}
	return nil
}

// request is what the managers are sent for a record.
func (f facts) request(s stored) protocol.Passwords { return s.request(f.cluster, s.revision()) }

// convergence is remembered so that report changes, which are frequent during a failover, cause no API requests.
type convergence struct{ inputs, version string }

// inputs identifies, from caches alone, everything but the reports that a converged Cluster depends on.
func (r *reconciler) inputs(ctx context.Context, c *api.Cluster) string {
	parts := []string{fmt.Sprint(c.UID, c.Generation, c.Status.AdoptedFrom, c.Status.Passwords, meta.FindStatusCondition(c.Status.Conditions, api.ConditionPasswordsApplied))}
	for _, name := range secretNames(c) {
		secret := scope.SecretMetadata()
		_ = r.metadata.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, secret) // a missing Secret has no version
		parts = append(parts, name, secret.ResourceVersion)
	}
	return strings.Join(parts, "/")
}

func (r *reconciler) stillConverged(c *api.Cluster, inputs string) bool {
	last, known := r.converged.Get(client.ObjectKeyFromObject(c))
	reports := r.reports(c)
	if primary := reports[c.Status.CurrentPrimary]; primary != nil && primary.Passwords != nil {
		for _, check := range primary.Passwords.Checks {
			known = known && check.Fault == ""
		}
	}
	return known && last.inputs == inputs && !slices.ContainsFunc(c.Status.InstanceNames, func(name string) bool { return lacks(reports[name], last.version) })
}
