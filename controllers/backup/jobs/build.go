package jobs

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"math"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/preflight"
	"cnmsql.co/operator/internal/pod/limitrange"
	"cnmsql.co/operator/internal/protocol"
)

// Container is the name of the container that runs the task.
const Container = "job"

// LabelTask on a Job and its Pod is backup, verify, prune, delete or restore.
const LabelTask = "mysql.cnmsql.co/backup-task"

// The values of LabelTask.
const (
	taskBackup  = "backup"
	taskVerify  = "verify"
	taskPrune   = "prune"
	taskDelete  = "delete"
	taskRestore = "restore"
)

// Annotations of a Job.
const (
	// annotationTTL is the template's TTL in seconds. Release applies it: a short one must not delete an unread result.
	annotationTTL = "mysql.cnmsql.co/job-ttl"
	// annotationResult keeps the result after the Pod is deleted.
	annotationResult = "mysql.cnmsql.co/job-result"
	// annotationFailureSeen is when the operator first saw that the Job had failed, in RFC 3339.
	annotationFailureSeen = "mysql.cnmsql.co/job-failure-seen"
	// annotationReleased records that Release has finished.
	annotationReleased = "mysql.cnmsql.co/job-released"
)

// Spec describes a Job.
type Spec struct {
	// Name comes from the function Name. The Job is created in Owner's namespace.
	Name  string
	Owner client.Object
	// Cluster has its defaults filled in. It may be nil for a delete Job.
	Cluster *api.Cluster
	// Current is the Cluster with its own spec. It is needed if Cluster is a result of ForInstance.
	Current *api.Cluster
	// Former takes the place of a Cluster that no longer exists. It may be nil.
	Former *Settings
	// Source sizes the scratch volume of a backup or verify Job.
	Source Source
	// Retries counts the earlier attempts. Each enlarges the scratch volume.
	Retries int32
	// Architecture is that of the instance that the Job clones, if it matters.
	Architecture preflight.Architecture
	// Epoch is set for a Job that copies an instance.
	Epoch Epoch
	// Store selects the claim to mount, if any.
	Store    api.Store
	Template *api.JobTemplate
	Job      protocol.Job
}

// Name is prefix-suffix as a DNS label. Where it has to shorten or change them, a hash keeps the name unique.
func Name(prefix, suffix string) string {
	name := prefix + "-" + suffix
	if len(validation.IsDNS1123Label(name)) == 0 {
		return name
	}
	const longestSuffix = 30
	sum := sha256.Sum256([]byte(name))
	tail := "-" + hex.EncodeToString(sum[:4]) + "-" + suffix[:min(len(suffix), longestSuffix)]
	name = prefix[:min(len(prefix), validation.DNS1123LabelMaxLength-len(tail))] + tail
	return strings.Trim(strings.ReplaceAll(name, ".", "-"), "-")
}

// Merge returns base with every field replaced that override sets. Either may be nil.
func Merge(base, override *api.JobTemplate) *api.JobTemplate {
	t, o := cmp.Or(base.DeepCopy(), &api.JobTemplate{}), override.DeepCopy()
	if o == nil {
		return t
	}
	t.TTL = cmp.Or(o.TTL, t.TTL)
	t.Deadline = cmp.Or(o.Deadline, t.Deadline)
	t.Resources = cmp.Or(o.Resources, t.Resources)
	t.Affinity = cmp.Or(o.Affinity, t.Affinity)
	t.PriorityClassName = cmp.Or(o.PriorityClassName, t.PriorityClassName)
	if o.NodeSelector != nil {
		t.NodeSelector = o.NodeSelector
	}
	if o.Tolerations != nil {
		t.Tolerations = o.Tolerations
	}
	t.Labels, t.Annotations = overlay(t.Labels, o.Labels), overlay(t.Annotations, o.Annotations)
	if t.Scratch != nil && o.Scratch != nil {
		o.Scratch.Size = cmp.Or(o.Scratch.Size, t.Scratch.Size)
		o.Scratch.StorageClass = cmp.Or(o.Scratch.StorageClass, t.Scratch.StorageClass)
	}
	t.Scratch = cmp.Or(o.Scratch, t.Scratch)
	return t
}

// ServerSettings are the settings of c for the server that a backup or verify Job runs.
func ServerSettings(c *api.Cluster) protocol.ServerSettings {
	return protocol.ServerSettings{Parameters: c.Spec.MySQL.Parameters, AdditionalFiles: c.Spec.MySQL.AdditionalConfigFiles, Plugins: c.Spec.MySQL.Plugins}
}

func overlay(layers ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, layer := range layers {
		maps.Copy(out, layer)
	}
	return out
}

func task(j protocol.Job) string {
	switch {
	case j.Backup != nil:
		return taskBackup
	case j.Verify != nil:
		return taskVerify
	case j.Prune != nil:
		return taskPrune
	case j.Restore != nil:
		return taskRestore
	}
	return taskDelete
}

func needsServer(j protocol.Job) bool {
	return j.Backup != nil || j.Verify != nil || restores(j) && j.Restore.Undo == nil
}

// memoryNeed returns what a Job asks for instead of a LimitRange's default. One with a server uses about 450 MiB, and
// more for large rows. The others hold only the store's manifests.
func memoryNeed(j protocol.Job) limitrange.Memory {
	if needsServer(j) {
		return limitrange.Memory{Request: 512 << 20, Limit: 1 << 30}
	}
	return limitrange.Memory{Request: 128 << 20, Limit: 256 << 20}
}

// builder has a Spec with its optional parts filled in.
type builder struct {
	Spec
	cluster       *api.Cluster
	template      *api.JobTemplate
	operatorImage string
	usage         usage
	snapshot      *api.BackupSnapshot
	// storeClaim is the claim of a volume store; zero if it does not exist.
	storeClaim corev1.PersistentVolumeClaim
}

func newBuilder(s Spec, operatorImage string) builder {
	b := builder{Spec: s, cluster: s.Cluster, template: Merge(s.Template, nil), operatorImage: operatorImage}
	if b.cluster == nil {
		b.cluster = &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: s.Owner.GetNamespace(), Name: s.Job.Destination.Cluster}}
		if s.Former != nil {
			s.Former.applyTo(&b.cluster.Spec)
		}
	}
	if b.template.Resources == nil {
		b.template.Resources = &corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m")}}
	}
	return b
}

// job has no owner yet.
func (b builder) job() *batchv1.Job {
	ttl := api.DefaultJobTTL
	if t := b.template.TTL; t != nil {
		ttl = t.Duration
	}
	job := &batchv1.Job{
		ObjectMeta: b.metadata(),
		Spec: batchv1.JobSpec{
			BackoffLimit:            new(int32(0)),
			ActiveDeadlineSeconds:   b.deadline(),
			TTLSecondsAfterFinished: new(seconds(max(ttl, api.DefaultJobTTL))),
			Template:                b.pod(),
		},
	}
	job.Namespace, job.Name = b.Owner.GetNamespace(), b.Name
	job.Labels[api.LabelCluster] = b.cluster.Name
	if restores(b.Job) {
		job.Labels[labelReads] = b.Job.Restore.Source.Cluster
	}
	job.Annotations[annotationSettings] = settingsDigest(cmp.Or(b.Current, b.cluster))
	if b.Epoch != (Epoch{}) {
		job.Annotations[annotationEpoch] = b.Epoch.encode()
	}
	if b.scratchGrows() {
		job.Annotations[annotationScratchGrows] = "true"
	}
	job.Annotations[annotationTTL] = strconv.Itoa(int(seconds(ttl)))
	return job
}

func seconds(d time.Duration) int32 { return int32(min(max(math.Ceil(d.Seconds()), 0), math.MaxInt32)) }

// metadata is the inherited metadata, then the template's. Keys of the operator's own group cannot be set that way.
func (b builder) metadata() metav1.ObjectMeta {
	reserved := func(key, _ string) bool { return strings.HasPrefix(key, api.GroupVersion.Group+"/") }
	labels := overlay(objects.Labels(b.cluster, ""), b.template.Labels)
	annotations := overlay(objects.Annotations(b.cluster), b.template.Annotations)
	maps.DeleteFunc(labels, reserved)
	maps.DeleteFunc(annotations, reserved)
	labels[objects.LabelManagedBy] = objects.ManagedBy
	labels[api.LabelBackupCluster] = b.cluster.Name
	labels[LabelTask] = task(b.Job)
	return metav1.ObjectMeta{Labels: labels, Annotations: annotations}
}
