package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strconv"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/pod/limitrange"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-jobs"

// Runner starts, observes and cleans up Jobs.
type Runner struct {
	Client client.Client
	// Live reads from the API server itself.
	Live          client.Reader
	OperatorImage string
	// ProgressPort is where a Job serves its progress. Default: api.PortProbes.
	ProgressPort int
}

// Start creates the Job, its Secret and the Cluster's ServiceAccount for Jobs, where they are missing. Call it until it
// has succeeded once: the Pod waits for the Secret. If a name is taken, the error is an *apply.ForeignError.
func (r *Runner) Start(ctx context.Context, s Spec) error {
	if s.Cluster == nil && needsServer(s.Job) {
		return fmt.Errorf("starting Job %s: a %s Job needs a Cluster", s.Name, task(s.Job))
	}
	content, err := json.Marshal(s.Job)
	if err != nil {
		return fmt.Errorf("encoding the task of Job %s: %w", s.Name, err)
	}
	b := newBuilder(s, r.OperatorImage)
	switch {
	case s.Cluster != nil:
		err = r.applyAccount(ctx, s.Cluster)
	case s.Former != nil:
		err = r.restoreAccount(ctx, b.cluster, s.Owner)
	}
	if err == nil && needsServer(s.Job) {
		b.usage, err = r.usage(ctx, s.Owner.GetNamespace(), s.Source)
	}
	if err == nil {
		err = r.resolveSnapshot(ctx, &b)
	}
	if v := s.Store.VolumeStore; err == nil && v != nil {
		key := client.ObjectKey{Namespace: s.Owner.GetNamespace(), Name: v.ClaimName}
		err = ignoreNotFound("reading PersistentVolumeClaim", key.Name, r.Live.Get(ctx, key, &b.storeClaim))
	}
	if err != nil {
		return err
	}
	if s.Template == nil || s.Template.Resources == nil {
		limitrange.FitCPU(ctx, r.Live, s.Owner.GetNamespace(), b.template.Resources.Requests)
	}
	limitrange.FitMemory(ctx, r.Live, s.Owner.GetNamespace(), b.template.Resources, memoryNeed(s.Job))
	job := b.job()
	if err := r.matchSource(ctx, s, &job.Spec.Template); err != nil {
		return err
	}
	if err := r.checkSecretName(ctx, job, s.Owner); err != nil {
		return err
	}
	if err := r.create(ctx, "Job", s.Owner, job); err != nil {
		return err
	}
	return r.create(ctx, "Secret", job, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: job.Namespace, Name: job.Name, Labels: b.metadata().Labels},
		Data:       map[string][]byte{path.Base(protocol.JobFile): content},
	})
}

// checkSecretName refuses to create a Job whose Pod would mount a Secret of something else. That includes the Secret
// of an earlier Job of this name, until the garbage collector has deleted it.
func (r *Runner) checkSecretName(ctx context.Context, job *batchv1.Job, owner client.Object) error {
	key, secret := client.ObjectKeyFromObject(job), &corev1.Secret{}
	if err := r.Live.Get(ctx, key, secret); err != nil {
		return ignoreNotFound("reading Secret", key.Name, err)
	}
	existing, err := r.job(ctx, key.Namespace, key.Name)
	switch {
	case err != nil:
		return err
	case existing != nil && metav1.IsControlledBy(existing, owner):
		return nil
	case secret.Labels[LabelTask] != "":
		return fmt.Errorf("waiting for the Secret of an earlier Job %s to be deleted", key.Name)
	}
	return &apply.ForeignError{Kind: "Secret", Name: key.Name}
}

// create leaves the stored object in o.
func (r *Runner) create(ctx context.Context, kind string, owner, o client.Object) error {
	if err := controllerutil.SetControllerReference(owner, o, r.Client.Scheme(), controllerutil.WithBlockOwnerDeletion(false)); err != nil {
		return fmt.Errorf("setting the owner of %s %s: %w", kind, o.GetName(), err)
	}
	err := r.Client.Create(ctx, o, client.FieldOwner(Manager))
	if apierrors.IsAlreadyExists(err) {
		o.SetOwnerReferences(nil)
		err = r.Live.Get(ctx, client.ObjectKeyFromObject(o), o)
	}
	if err != nil {
		return fmt.Errorf("creating %s %s: %w", kind, o.GetName(), err)
	}
	if !metav1.IsControlledBy(o, owner) {
		return &apply.ForeignError{Kind: kind, Name: o.GetName()}
	}
	return nil
}

// RecordFailure stores on a Job when its failure was first seen, so that the next leader knows it too.
func (r *Runner) RecordFailure(ctx context.Context, namespace, name string, seen time.Time) error {
	job, err := r.job(ctx, namespace, name)
	if job == nil {
		return err
	}
	return r.patch(ctx, job, func() {
		metav1.SetMetaDataAnnotation(&job.ObjectMeta, annotationFailureSeen, seen.UTC().Format(time.RFC3339Nano))
	})
}

// Released reports whether Release has finished for job.
func Released(job *batchv1.Job) bool { return job.Annotations[annotationReleased] != "" }

// Release cleans up after the caller has recorded the result: it deletes the Pod, which frees the scratch volume,
// empties the Secret and applies the TTL. It does nothing to a Job without a result, or one that is about to
// finish: call it again when the Job changes.
func (r *Runner) Release(ctx context.Context, namespace, name string) error {
	job, err := r.job(ctx, namespace, name)
	if job == nil || Released(job) {
		return err
	}
	pods, err := r.pods(ctx, job)
	if err != nil {
		return err
	}
	result, err := r.result(ctx, job, pods)
	if result == nil || finishing(job, pods) {
		return err
	}
	encoded, err := json.Marshal(result)
	if err != nil {
		return fmt.Errorf("encoding the result of Job %s: %w", name, err)
	}
	if err := r.patch(ctx, job, func() { metav1.SetMetaDataAnnotation(&job.ObjectMeta, annotationResult, string(encoded)) }); err != nil {
		return err
	}
	for i := range pods {
		if err := r.Client.Delete(ctx, &pods[i]); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting Pod %s: %w", pods[i].Name, err)
		}
	}
	if err := r.emptySecret(ctx, job); err != nil {
		return err
	}
	return r.patch(ctx, job, func() {
		metav1.SetMetaDataAnnotation(&job.ObjectMeta, annotationReleased, "true")
		if ttl, err := strconv.ParseInt(job.Annotations[annotationTTL], 10, 32); err == nil && ttl >= 0 {
			job.Spec.TTLSecondsAfterFinished = new(int32(ttl))
		}
	})
}

// finishing reports whether a Pod's containers have all exited and the kubelet has yet to set its final phase. If the Pod
// were deleted now, a successful Job would count as failed. A sidecar that keeps running is not waited for.
func finishing(job *batchv1.Job, pods []corev1.Pod) bool {
	if finished(job) != nil || len(pods) == 0 {
		return false
	}
	// The phase is still Pending if the task ended before the kubelet saw it run.
	s := &pods[0].Status
	return (s.Phase == corev1.PodRunning || s.Phase == corev1.PodPending) && len(s.ContainerStatuses) > 0 &&
		!slices.ContainsFunc(s.ContainerStatuses, func(c corev1.ContainerStatus) bool { return c.State.Terminated == nil })
}

// emptySecret removes the credentials. The Secret itself is deleted with its Job.
func (r *Runner) emptySecret(ctx context.Context, job *batchv1.Job) error {
	secret := &corev1.Secret{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(job), secret); err != nil {
		return ignoreNotFound("reading Secret", job.Name, err)
	}
	if !metav1.IsControlledBy(secret, job) {
		return nil
	}
	return r.patch(ctx, secret, func() { secret.Data = nil })
}

// patch fails on another object of the same name. Job names are reused, and the request may arrive late.
func (r *Runner) patch(ctx context.Context, o client.Object, change func()) error {
	before, _ := o.DeepCopyObject().(client.Object)
	before.SetUID("") // puts the UID into the patch
	change()
	return ignoreNotFound("updating", o.GetName(), r.Client.Patch(ctx, o, client.MergeFrom(before), client.FieldOwner(Manager)))
}

// Stop deletes the Job. gone reports that neither it nor its Pod exists any more.
func (r *Runner) Stop(ctx context.Context, namespace, name string) (gone bool, err error) {
	job, err := r.job(ctx, namespace, name)
	if err != nil {
		return false, err
	}
	if job != nil {
		if job.DeletionTimestamp != nil {
			return false, nil
		}
		err := r.Client.Delete(ctx, job, client.PropagationPolicy(metav1.DeletePropagationBackground), client.Preconditions{UID: &job.UID})
		if client.IgnoreNotFound(err) != nil {
			return false, fmt.Errorf("deleting Job %s: %w", name, err)
		}
	}
	var pods corev1.PodList
	err = r.Live.List(ctx, &pods, client.InNamespace(namespace), client.MatchingLabels{batchv1.JobNameLabel: name}, client.HasLabels{LabelTask})
	if err != nil {
		return false, fmt.Errorf("listing the Pods of Job %s: %w", name, err)
	}
	for i := range pods.Items {
		if pod := &pods.Items[i]; pod.DeletionTimestamp == nil {
			if err := r.Client.Delete(ctx, pod); client.IgnoreNotFound(err) != nil {
				return false, fmt.Errorf("deleting Pod %s: %w", pod.Name, err)
			}
		}
	}
	return len(pods.Items) == 0, nil
}

// Deleting returns the name of an unfinished prune or delete Job of a Cluster, or "". Both rewrite the archive's list
// of expired data, so callers start only one at a time. It also returns a restore Job that reads the Cluster's backups,
// because nothing may be deleted meanwhile.
func Deleting(ctx context.Context, reader client.Reader, namespace, cluster string) (string, error) {
	var list batchv1.JobList
	if err := reader.List(ctx, &list, client.InNamespace(namespace), client.MatchingLabels{api.LabelCluster: cluster}); err != nil {
		return "", fmt.Errorf("listing the Jobs of Cluster %s: %w", cluster, err)
	}
	for i := range list.Items {
		job := &list.Items[i]
		if slices.Contains([]string{taskPrune, taskDelete}, job.Labels[LabelTask]) && !Released(job) && finished(job) == nil {
			return job.Name, nil
		}
	}
	return reading(ctx, reader, namespace, cluster)
}

// NamespaceTerminating reports whether the namespace is being deleted, so that no Job can start in it.
func (r *Runner) NamespaceTerminating(ctx context.Context, namespace string) bool {
	return scope.NamespaceTerminating(ctx, r.Client, namespace)
}

// job is nil if there is none of this name, or if this package did not create it.
func (r *Runner) job(ctx context.Context, namespace, name string) (*batchv1.Job, error) {
	job := &batchv1.Job{}
	if err := r.Live.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, job); err != nil {
		return nil, ignoreNotFound("reading Job", name, err)
	}
	if job.Labels[LabelTask] == "" {
		return nil, nil
	}
	return job, nil
}

func (r *Runner) pods(ctx context.Context, job *batchv1.Job) ([]corev1.Pod, error) {
	var list corev1.PodList
	err := r.Live.List(ctx, &list, client.InNamespace(job.Namespace), client.MatchingLabels{batchv1.ControllerUidLabel: string(job.UID)})
	if err != nil {
		return nil, fmt.Errorf("listing the Pods of Job %s: %w", job.Name, err)
	}
	return slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool { return !metav1.IsControlledBy(&pod, job) }), nil
}

func ignoreNotFound(doing, name string, err error) error {
	if client.IgnoreNotFound(err) == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", doing, name, err)
}
