package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/plugin/control"
)

// observer reads the operator's inputs, as the calling user. It never writes.
type observer struct {
	o    Options
	c    client.Client
	dial control.Dialer
	// notes lists what could not be read, without duplicates, in order of occurrence.
	mu    sync.Mutex
	notes []string
	// lease is the Lease as it was last seen.
	lease watchedLease
	// lenient replaces a Lease or PVCs that the user may not read by an assumption and a note. It is for output that
	// only informs: a verb that acts on the snapshot, or stores it, needs the facts.
	lenient                     bool
	leaseAssumed, claimsAssumed bool
}

// leaseTurns is how often the Lease is read while it is watched.
const leaseTurns = time.Second

// watch reads until it is known whether the Lease expires, if the decision depends on that. Any new observer, including
// the operator, must watch it for a whole TTL.
func (w *observer) watch(ctx context.Context, namespace, name string) (snapshot.Snapshot, error) {
	s, err := w.fresh(ctx, namespace, name)
	if err != nil || w.leaseAssumed || !leaseMatters(s) {
		return s, err
	}
	_, _ = fmt.Fprintf(w.o.Err, "watching the Lease %s for up to %s to see whether it expires\n", s.Cluster.LeaseName(), api.PrimaryLeaseTTL)
	for {
		select {
		case <-ctx.Done():
			return s, interruption{errors.New("interrupted: nothing was changed")}
		case <-time.After(leaseTurns):
		}
		before := w.lease.since
		l, err := w.look(ctx, s.Cluster)
		if err != nil {
			return s, err
		}
		if !l.Known || l.Holder == "" || l.Expired() || !w.lease.since.Equal(before) {
			return w.fresh(ctx, namespace, name)
		}
	}
}

// leaseMatters reports whether an expired Lease would change the decision.
func leaseMatters(s snapshot.Snapshot) bool {
	if s.Lease.Free() || !s.Lease.Known {
		return false
	}
	now := explain.Explain(s).Decision
	s.Fresh, s.Lease.Unchanged = true, api.PrimaryLeaseTTL
	then := explain.Explain(s).Decision
	return now.Code != then.Code || now.Reason != then.Reason || now.Winner != then.Winner
}

// fresh repeats once until the Lease did not change meanwhile. A healthy one changes every 5 s.
func (w *observer) fresh(ctx context.Context, namespace, name string) (s snapshot.Snapshot, err error) {
	for range 3 {
		if s, err = w.once(ctx, namespace, name); err != nil || s.Fresh || !s.Lease.Known {
			break
		}
	}
	return s, err
}

// once reads everything. The instances are queried between two reads of the Lease. If that did not change, their
// reports are as fresh as the operator requires for an election.
func (w *observer) once(ctx context.Context, namespace, name string) (snapshot.Snapshot, error) {
	w.notes = nil
	c, err := find(ctx, w.c, namespace, name)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	f, err := w.objects(ctx, c)
	if err != nil {
		return snapshot.Snapshot{}, err
	}
	if _, err := w.look(ctx, c); err != nil {
		return snapshot.Snapshot{}, err
	}
	seen := w.lease
	f.Sights = w.ask(ctx, c, f.Pods())
	if f.Lease, err = w.look(ctx, c); err != nil {
		return snapshot.Snapshot{}, err
	}
	f.Fresh = !c.UsesLease() || f.Lease.Known && w.lease == seen
	f.Now, f.NewAttempt = w.o.Now(), "not-an-attempt"
	s := f.Snapshot()
	if w.claimsAssumed {
		for n := range s.Instances {
			s.Instances[n].MissingVolumes = nil
		}
	}
	return s, nil
}

// claims lists the Cluster's PVCs.
func (w *observer) claims(ctx context.Context, c *api.Cluster) ([]corev1.PersistentVolumeClaim, error) {
	list := &corev1.PersistentVolumeClaimList{}
	err := w.c.List(ctx, list, client.InNamespace(c.Namespace), client.MatchingLabels{api.LabelCluster: c.Name})
	if w.lenient && apierrors.IsForbidden(err) {
		w.note("you are not allowed to list PVCs: every instance is assumed to have its volumes")
		w.claimsAssumed = true
		return nil, nil
	}
	if err != nil {
		return nil, permitted(fmt.Errorf("listing PVCs: %w", err), "list PVCs")
	}
	return list.Items, nil
}

// objects reads the Kubernetes objects. A failed read is an error if the operator needs the object too, and otherwise a
// note.
func (w *observer) objects(ctx context.Context, c *api.Cluster) (*facts.Facts, error) {
	pods, err := instancePods(ctx, w.c, c)
	if err != nil {
		return nil, permitted(fmt.Errorf("listing Pods: %w", err), "list Pods")
	}
	claims, err := w.claims(ctx, c)
	if err != nil {
		return nil, err
	}
	f := facts.Of(c, pods, claims)
	f.Objects, f.Secrets, f.Cordoned = newestPodOptions(pods), map[string]bool{}, map[string]bool{}
	for _, name := range f.SecretNames() {
		there, err := w.secretExists(ctx, c.Namespace, name)
		if err != nil {
			return nil, err
		}
		f.Secrets[name] = there
	}
	for _, name := range f.Nodes() {
		node := &corev1.Node{}
		err := w.c.Get(ctx, client.ObjectKey{Name: name}, node)
		if apierrors.IsForbidden(err) {
			w.note("you are not allowed to read nodes: cordons are ignored")
		} else if client.IgnoreNotFound(err) != nil {
			return nil, fmt.Errorf("reading node %s: %w", name, err)
		}
		f.Cordoned[name] = node.Spec.Unschedulable
	}
	if f.WaitsForVolume() {
		list := &storagev1.StorageClassList{}
		if err := w.c.List(ctx, list); apierrors.IsForbidden(err) {
			w.note("you are not allowed to list StorageClasses: the cause of a pending volume is unknown")
		} else if err != nil {
			return nil, fmt.Errorf("listing StorageClasses: %w", err)
		} else {
			f.Classes = list
		}
	}
	return f, nil
}

// secretExists reads a Secret's metadata. If the user may not, the Secret is assumed to exist.
func (w *observer) secretExists(ctx context.Context, namespace, name string) (bool, error) {
	m := &metav1.PartialObjectMetadata{}
	m.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Secret"))
	err := w.c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, m)
	switch {
	case apierrors.IsForbidden(err):
		w.note("you are not allowed to read all certificate Secrets: they are assumed to exist")
		return true, nil
	case apierrors.IsNotFound(err):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("looking for Secret %s: %w", name, err)
	}
	return true, nil
}

// ask queries the manager in every Pod concurrently. An instance that the user may not query counts as not queried,
// which proves nothing. One that does not respond is unreachable, as it would be for the operator.
func (w *observer) ask(ctx context.Context, c *api.Cluster, pods map[string]*corev1.Pod) map[string]facts.Sight {
	identity, err := w.identity(ctx, c)
	if err != nil {
		w.note(fmt.Sprintf("no instance was queried: reading the client certificate: %s", err))
		return nil
	}
	var group sync.WaitGroup
	var mu sync.Mutex
	sights := map[string]facts.Sight{}
	for name, pod := range pods {
		if pod.Status.PodIP == "" || pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded {
			continue
		}
		group.Go(func() {
			report, err := w.o.Ask(ctx, w.dial, identity, string(c.UID), pod)
			asked := !queryForbidden(err)
			if err != nil {
				w.note(fmt.Sprintf("%s could not be queried: %s", name, err))
			}
			mu.Lock()
			defer mu.Unlock()
			sights[name] = facts.Sight{Report: report, Asked: asked, Unread: unready(pod, w.o.Now())}
		})
	}
	group.Wait()
	slices.Sort(w.notes) // they arrived in random order
	return sights
}

// identity is the client certificate for querying instances. Other trusted CAs than its own matter only during a CA
// rotation.
func (w *observer) identity(ctx context.Context, c *api.Cluster) (pki.Identity, error) {
	certificate, trust := &corev1.Secret{}, &corev1.Secret{}
	if err := w.c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.ClientTLSSecretName()}, certificate); err != nil {
		return pki.Identity{}, err
	}
	err := w.c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.TrustSecretName()}, trust)
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return objects.ControlIdentity(certificate, nil), nil
	}
	return objects.ControlIdentity(certificate, trust), err
}

// unready is how long a Pod has not been Ready. It replaces the time since the server was last read, which only the
// operator remembers.
func unready(pod *corev1.Pod, now time.Time) time.Duration {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status != corev1.ConditionTrue {
			return max(now.Sub(c.LastTransitionTime.Time), 0)
		}
	}
	return 0
}

// queryForbidden reports whether the API server denied the user access, which proves nothing about the instance.
func queryForbidden(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err)
}

// newestPodOptions returns the options with which the newest Pod was built. The running operator's options are not visible.
func newestPodOptions(pods []corev1.Pod) objects.Options {
	o, newest := objects.Options{}, time.Time{}
	for _, pod := range pods {
		for _, container := range pod.Spec.InitContainers {
			if container.Name == podlayout.ContainerBootstrap && !pod.CreationTimestamp.Time.Before(newest) {
				o.OperatorImage, newest = container.Image, pod.CreationTimestamp.Time
			}
		}
	}
	return o
}

func (w *observer) note(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Contains(w.notes, text) {
		w.notes = append(w.notes, text)
	}
}
