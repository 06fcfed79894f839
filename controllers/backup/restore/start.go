package restore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

// admit moves a pending Restore to running, or records what it waits for.
func (p *pass) admit(ctx context.Context) error {
	// The webhook is optional.
	problems := validate.Restore(p.restore)
	if len(problems) == 0 && p.cluster != nil {
		problems = validate.RestoreInto(p.restore, p.cluster)
	}
	if len(problems) > 0 {
		return p.abort(ctx, state{api.ReasonInvalid, problems.ToAggregate().Error()})
	}
	p.next.Phase = api.RestorePending
	if p.cluster == nil {
		return p.commit(ctx, statef(api.ReasonBackupClusterNotFound, "Cluster %s does not exist in this namespace, or is being deleted%s",
			p.restore.Spec.Cluster.Name, immutable("spec.cluster")))
	}
	if why := cmp.Or(unavailable(p.cluster, p.reports), upgrading(p.cluster, p.reports)); why != (state{}) {
		return p.commit(ctx, why)
	}
	// A missing Secret or Backup can still be created, so it leaves the Restore pending.
	if _, err := p.jobSpec(ctx); err != nil {
		if f, ok := errors.AsType[*protocol.Failure](err); ok {
			return p.commit(ctx, state{string(f.Cause), err.Error()})
		}
		return err
	}
	// Also by the API server's clock, the Cluster is not newer than this.
	started := metav1.NewTime(p.now())
	if started.Before(&p.cluster.CreationTimestamp) {
		started = p.cluster.CreationTimestamp
	}
	p.next.Phase, p.next.JobName, p.next.StartedAt = api.RestoreRunning, p.jobName(), &started
	return p.commit(ctx, state{api.ReasonBackupStarting, "creating Job " + p.next.JobName})
}

// jobName differs for each attempt and for a recreated Restore, so that no Job meets its predecessor's Secret.
func (p *pass) jobName() string {
	switch n := p.next.Retries; {
	case p.next.VolumeSnapshot != "":
		return p.nameFor(fmt.Sprint("snapshot", n))
	case n > 0:
		return p.nameFor(fmt.Sprint("retry", n))
	}
	return p.nameFor("restore")
}

func (p *pass) nameFor(task string) string {
	return jobs.Name(p.restore.Name, fmt.Sprintf("%s-%.5s", task, p.restore.UID))
}

// id is the key of the ledger. It stays the same when the object is recreated, also with another jobTemplate. A change
// of its input would make completed Restores run again.
func id(r *api.Restore) string {
	spec := r.Spec
	spec.JobTemplate = nil
	text, _ := json.Marshal(spec) //nolint:errchkjson // strings and booleans
	sum := sha256.Sum256(fmt.Appendf(nil, "%s/%s/%s", r.Namespace, r.Name, text))
	return hex.EncodeToString(sum[:8])
}

// task is the part of the Job that needs nothing but the Restore.
func task(r *api.Restore) *protocol.RestoreJob {
	job := &protocol.RestoreJob{
		ID: id(r), Name: r.Namespace + "/" + r.Name, UID: string(r.UID), Into: string(r.Spec.Into), Replace: r.Spec.Replace, Exact: r.Spec.Exact,
		SkipUnsupported: r.Spec.SkipUnsupported,
	}
	if u := r.Spec.Undo; u != nil {
		transactions, _ := protocol.ParseTransactions(u.GTID) // admit has refused other text
		job.Undo = &protocol.Undo{Transactions: transactions, SkipConflicts: u.SkipConflicts, DryRun: u.DryRun}
	}
	job.Cluster.User = protocol.RestoreUserPrefix + job.ID
	for _, name := range r.Spec.Databases {
		job.Databases = append(job.Databases, string(name))
	}
	for _, t := range r.Spec.Tables {
		job.Tables = append(job.Tables, protocol.TableName{Database: string(t.Database), Name: t.Name})
	}
	return job
}

// baseSpec is a Job that can log in to the Cluster, with a new password. What the user must fix is a protocol.Failure.
func (p *pass) baseSpec(ctx context.Context, name string) (jobs.Spec, error) {
	c, job := p.cluster, task(p.restore)
	trust := &corev1.Secret{}
	if err := p.live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.TrustSecretName()}, trust); client.IgnoreNotFound(err) != nil {
		return jobs.Spec{}, fmt.Errorf("reading Secret %s: %w", c.TrustSecretName(), err)
	}
	login := &job.Cluster
	if login.CA = string(trust.Data[api.TrustServers]); login.CA == "" {
		return jobs.Spec{}, protocol.Failf(api.ReasonSecretMissing, "Secret %s is missing or incomplete; see the conditions of Cluster %s", c.TrustSecretName(), c.Name)
	}
	address := func(service string) string {
		return net.JoinHostPort(c.InstanceHost(service), strconv.Itoa(api.PortMySQL))
	}
	login.Password, login.Service = protocol.Password(randompassword.New()), address(c.ServiceName(string(api.ServiceRW)))
	for _, instance := range c.Status.InstanceNames {
		login.Instances = append(login.Instances, address(instance))
	}
	template := p.restore.Spec.JobTemplate
	if c.Spec.Backup != nil {
		template = jobs.Merge(c.Spec.Backup.JobTemplate, template)
	}
	// The Job must not depend on a change that a rollout has not proven.
	return jobs.Spec{Name: name, Owner: p.restore, Cluster: c.ForInstance(c.Status.CurrentPrimary), Current: c, Template: template, Job: protocol.Job{Restore: job}}, nil
}

// jobSpec is the Job that restores.
func (p *pass) jobSpec(ctx context.Context) (jobs.Spec, error) {
	spec, err := p.baseSpec(ctx, p.jobName())
	if err != nil {
		return spec, err
	}
	job, primary := spec.Job.Restore, p.cluster.Status.CurrentPrimary
	job.Server, spec.Source.Instance = jobs.ServerSettings(spec.Cluster), primary
	spec.Source.Report, spec.Retries = p.reports[primary], p.next.Retries
	if job.Source, spec.Store, err = p.source(ctx); err != nil {
		return spec, err
	}
	job.ArchiveWait = archiveWait(p.cluster, job.Source)
	spec.Source.Snapshot = p.next.VolumeSnapshot
	available, err := p.jobs.SourceSnapshots(ctx, p.cluster, job.Source.Cluster)
	job.Source.Snapshots = stores.SnapshotNames(available)
	return spec, err
}
