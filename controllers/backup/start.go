package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/passwords"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/preflight"
	"cnmsql.co/operator/internal/donor"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

// queuedRecheck is long, because the end of the running Backup wakes the queued ones.
const queuedRecheck = time.Minute

// admit moves a pending Backup to running, or records what it waits for.
func (r *reconciler) admit(ctx context.Context, b *api.Backup) (time.Duration, error) {
	if why := unsupportedMethod(b.Spec.Method); why != "" {
		return 0, r.fail(ctx, b, api.ReasonBackupMethodUnsupported, why)
	}
	// The webhook is optional.
	if problems := validate.Backup(b); len(problems) > 0 {
		return 0, r.fail(ctx, b, api.ReasonInvalid, problems.ToAggregate().Error())
	}
	s, err := r.observe(ctx, b)
	if err != nil {
		return 0, err
	}
	if s.cluster == nil && b.Status.Retries > 0 {
		return 0, r.fail(ctx, b, api.ReasonBackupCanceled, fmt.Sprintf("Cluster %s was deleted", b.Spec.Cluster.Name))
	}
	d := decide(s)
	if d.donor != "" {
		if d, err = r.begin(ctx, s, d.donor); err != nil || d.donor != "" {
			return r.poll, err
		}
	}
	if d.final {
		return 0, r.fail(ctx, b, d.reason, d.message)
	}
	after := r.poll
	if d.reason == api.ReasonBackupQueued && s.running != "" {
		after = queuedRecheck
	}
	next := b.Status.DeepCopy()
	next.Phase = api.BackupPending
	return after, r.commit(ctx, b, next, incomplete(d.reason, d.message))
}

func (r *reconciler) observe(ctx context.Context, b *api.Backup) (snapshot, error) {
	s := snapshot{now: r.now(), backup: b, reports: reports{}}
	c, err := r.cluster(ctx, b)
	if c == nil || c.DeletionTimestamp != nil {
		return s, err
	}
	s.cluster = c
	for _, name := range c.Status.InstanceNames {
		if report, _, ok := r.instances.Report(clusterKey(b), name); ok && report.ClusterUID == string(c.UID) {
			s.reports[name] = &report
		}
	}
	if s.baseDonor, err = r.baseDonor(ctx, b, c); err != nil {
		return s, err
	}
	s.running, err = r.running(ctx, b)
	return s, err
}

// running is the name of the Cluster's running Backup, as the cache has it.
func (r *reconciler) running(ctx context.Context, b *api.Backup) (string, error) {
	list, err := r.list(ctx, b, indexRunning)
	if len(list) == 0 {
		return "", err
	}
	return list[0].Name, nil
}

// begin records that the Backup runs; follow then creates the Job. It returns a decision without a donor if the Backup
// has to wait after all.
func (r *reconciler) begin(ctx context.Context, s snapshot, donor string) (decision, error) {
	b, c := s.backup, s.cluster
	planned := b.DeepCopy()
	next := &planned.Status
	next.Phase, next.InstanceName, next.Method = api.BackupRunning, donor, api.BackupMethodClone
	next.BackupID, next.ArchiveID, next.JobName = string(b.UID), string(c.UID), backupJobName(b)
	next.Store = storeOf(b, c)
	next.DestinationPath = stores.URL(next.Store, c.Name, next.ArchiveID, "base", next.BackupID)
	if b.Spec.Method == api.BackupMethodLogical {
		next.Method, next.DestinationPath = b.Spec.Method, stores.URL(next.Store, c.Name, next.ArchiveID, "logical", next.BackupID)
	}
	next.BeginGTID = s.reports[donor].MySQL.Executed.String()
	next.StartedAt = new(metav1.NewTime(s.now))
	var err error
	if next.JobSettings, err = jobs.EncodeSettings(c); err != nil {
		return decision{}, err
	}
	if d, err := r.planSnapshot(ctx, s, next); err != nil || d.reason != "" {
		return d, err
	}
	// A missing Secret can still be created, so it leaves the Backup pending.
	if _, err := r.jobSpec(ctx, planned, c); err != nil {
		if f, ok := errors.AsType[*protocol.Failure](err); ok {
			d := wait(string(f.Cause), "%s", f.Message)
			if b.Spec.ObjectStore != nil {
				d.message += immutable("spec.objectStore")
			}
			return d, nil
		}
		return decision{}, err
	}

	r.turn.Lock()
	defer r.turn.Unlock()
	if busy, err := r.busy(ctx, b); busy || err != nil {
		return queued(), err
	}
	r.started[clusterKey(b)] = b.Name // before the write, which may succeed although it returns an error
	return decision{donor: donor}, r.commit(ctx, b, next, s.starting(donor))
}

// starting returns the first condition of a running Backup, whose message is also its event.
func (s snapshot) starting(donor string) metav1.Condition {
	condition := incomplete(api.ReasonBackupStarting, "copying instance "+donor)
	if usesSnapshot(s.backup) {
		condition = cutting(donor)
	}
	condition.Message += s.unloggedNote()
	return condition
}

// busy reports whether a Backup of the Cluster is running, even if the cache is behind. The caller holds r.turn.
func (r *reconciler) busy(ctx context.Context, b *api.Backup) (bool, error) {
	if name, err := r.running(ctx, b); name != "" || err != nil {
		return true, err
	}
	name := r.started[clusterKey(b)]
	if name == "" || name == b.Name {
		return false, nil
	}
	last := &api.Backup{}
	if err := r.live.Get(ctx, client.ObjectKey{Namespace: b.Namespace, Name: name}, last); client.IgnoreNotFound(err) != nil {
		return true, fmt.Errorf("reading Backup %s: %w", name, err)
	}
	return isRunning(last), nil
}

// jobName includes a part of the UID, so that a recreated Backup does not meet its predecessor's Job.
func jobName(b *api.Backup, task string) string {
	return jobs.Name(b.Name, fmt.Sprintf("%s-%.5s", task, b.UID))
}

func template(b *api.Backup, c *api.Cluster) *api.JobTemplate {
	return jobs.Merge(clusterTemplate(c), b.Spec.JobTemplate)
}

func clusterTemplate(c *api.Cluster) *api.JobTemplate {
	if c == nil || c.Spec.Backup == nil {
		return nil
	}
	return c.Spec.Backup.JobTemplate
}

// jobSpec is the Job that b's status describes. What the user must fix is a protocol.Failure.
func (r *reconciler) jobSpec(ctx context.Context, b *api.Backup, c *api.Cluster) (jobs.Spec, error) {
	store, err := stores.Resolve(ctx, r.live, b.Namespace, storeField(b), b.Status.Store)
	if err != nil {
		return jobs.Spec{}, err
	}
	// The Job of a snapshot never connects to the donor, which may be gone by now.
	donor := protocol.Donor{Instance: b.Status.InstanceName}
	if !usesSnapshot(b) {
		if donor, err = r.donor(ctx, c, donor.Instance); err != nil {
			return jobs.Spec{}, err
		}
	}
	// A clone needs the donor's server version and options, which differ from the spec's until the donor is updated.
	pod := &corev1.Pod{}
	if err := r.client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: donor.Instance}, pod); client.IgnoreNotFound(err) != nil {
		return jobs.Spec{}, fmt.Errorf("reading Pod %s: %w", donor.Instance, err)
	}
	current := c
	c = c.ForInstance(donor.Instance)
	if image := objects.ServerImage(pod); image != "" {
		c = c.DeepCopy()
		c.Spec.ImageName = image
	}
	var chosenAt time.Time
	if c.UsesGroup() && b.Status.StartedAt != nil {
		chosenAt = b.Status.StartedAt.UTC()
	}
	report, _, _ := r.instances.Report(clusterKey(b), donor.Instance)
	return addSnapshot(jobs.Spec{
		Name: b.Status.JobName, Owner: b, Cluster: c, Current: current, Store: b.Status.Store, Template: template(b, c),
		Source: jobs.Source{Instance: donor.Instance, Report: &report}, Retries: b.Status.Retries, Architecture: preflight.ArchitectureToClone(c, &report),
		Epoch: r.epoch(b, c),
		Job: protocol.Job{Destination: stores.Destination(c, store), Backup: &protocol.BackupJob{
			ID: b.Status.BackupID, Name: b.Name, Donor: donor, Server: jobs.ServerSettings(c),
			Logical:   dumped(b),
			Checksums: c.Spec.Backup.Verifies(),
			Timeline:  protocol.ArchiveTimeline(&c.Status), DonorChosenAt: chosenAt, Origins: r.origins(b, c, report.MySQL),
			Differential: b.Spec.Type == api.BackupDifferential,
		}},
	}, b), nil
}

// epoch returns the current primary's. It is empty without a Cluster, and for a snapshot, which is cut before its Job exists.
func (r *reconciler) epoch(b *api.Backup, c *api.Cluster) jobs.Epoch {
	if c == nil || usesSnapshot(b) {
		return jobs.Epoch{}
	}
	e := jobs.Epoch{Generation: c.Status.CurrentPrimaryGeneration}
	if report, _, _ := r.instances.Report(clusterKey(b), c.Status.CurrentPrimary); report.MySQL != nil && report.MySQL.Origins != nil {
		e.History, e.Open = report.MySQL.Origins.History, report.MySQL.Origins.Open
	}
	return e
}

// origins returns the primary's if it is the donor or the donor's source, and otherwise nil. donor may be nil.
func (r *reconciler) origins(b *api.Backup, c *api.Cluster, donor *protocol.MySQL) *protocol.Origins {
	report, _, _ := r.instances.Report(clusterKey(b), c.Status.CurrentPrimary)
	primary := report.MySQL
	if primary == nil || donor == nil || !donor.SameHistory(primary) {
		return nil
	}
	if donor.ServerUUID == primary.ServerUUID || donor.Replication != nil && donor.Replication.SourceUUID == primary.ServerUUID {
		return primary.Origins
	}
	return nil
}

// donor has the account, the certificate and the CAs with which a replica would clone the instance.
func (r *reconciler) donor(ctx context.Context, c *api.Cluster, instance string) (protocol.Donor, error) {
	d := protocol.Donor{Instance: instance, Host: c.InstanceHost(instance), Port: api.PortMySQL, Critical: donor.Critical(&c.Status, instance, "")}
	certificate, trusted := c.ReplicaTLSSecretName(), api.TrustServers
	if dialect, _ := flavor.DialectOf(flavor.Flavor(c.Spec.Flavor)); dialect.DataTools() != nil {
		// The copy comes from the control API, which trusts only the Cluster's own CA.
		d.ControlPort, certificate, trusted = api.PortControl, c.ReplicationTLSSecretName(), api.TrustControl
	}
	var otherCAs string
	for _, source := range []struct {
		secret   string
		keys     map[string]*string
		optional bool
	}{
		{secret: c.ReplicationSecretName(), keys: map[string]*string{api.SecretKeyUsername: &d.User, api.SecretKeyPassword: &d.Password}},
		{secret: certificate, keys: map[string]*string{corev1.TLSCertKey: &d.Certificate, corev1.TLSPrivateKeyKey: &d.Key}},
		{secret: api.ServerTLSSecretName(instance), keys: map[string]*string{api.SecretKeyCA: &d.CA}},
		{secret: c.TrustSecretName(), keys: map[string]*string{trusted: &otherCAs}, optional: true},
	} {
		secret := &corev1.Secret{}
		if err := r.live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: source.secret}, secret); err != nil && !apierrors.IsNotFound(err) {
			return d, fmt.Errorf("reading Secret %s: %w", source.secret, err)
		}
		for key, to := range source.keys {
			if *to = string(secret.Data[key]); *to == "" && !source.optional {
				return d, protocol.Failf(api.ReasonSecretMissing,
					"Secret %s is missing or incomplete; see the conditions of Cluster %s", source.secret, c.Name)
			}
		}
	}
	d.CA += "\n" + otherCAs
	// During a rotation the servers may not have the Secret's password yet.
	inUse, err := passwords.InUse(ctx, r.live, c, api.BuiltinReplication, d.User)
	d.Password = cmp.Or(inUse, d.Password)
	return d, err
}
