package facts

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
	"cnmsql.co/operator/webhooks/validate"
)

// Facts holds what was read about a Cluster. The caller fills in what it can; an empty field is unknown.
type Facts struct {
	// Now is the reader's clock, NewAttempt a fresh id for a transition.
	Now        time.Time
	NewAttempt string
	// Cluster is the object with its defaults filled in.
	Cluster *api.Cluster
	// Objects are the options with which Pods would be built now.
	Objects objects.Options
	// Secrets are those of SecretNames that exist.
	Secrets map[string]bool
	// ServiceAccounts are those that exist, by instance.
	ServiceAccounts map[string]*corev1.ServiceAccount
	// Classes are the storage classes, needed if WaitsForVolume is true; nil if the caller may not read them.
	Classes *storagev1.StorageClassList
	// Cordoned are those of Nodes that are unschedulable.
	Cordoned map[string]bool
	// DeletedNodes are the nodes in status.placements that no longer exist.
	DeletedNodes []string
	// VolumeNodes holds, by PVC, what is known about the nodes of StrandedClaims.
	VolumeNodes map[string]VolumeNode
	Lease       snapshot.Lease
	// Fresh is true if every instance was queried again after the Lease was read.
	Fresh bool
	// Deaf is true if there is no usable client certificate for querying the instances.
	Deaf bool
	// Sights holds the observation of each instance's manager.
	Sights map[string]Sight
	// Refusals holds, by instance, the requests that the API server rejects.
	Refusals map[string]Refusal
	// NextPodRefused is why the API server would refuse a new Pod of the instance Replaced; empty when it would not.
	NextPodRefused string
	// ReplacementsRefused is why the replacement of each of AllReplaced would fail; empty when it would not.
	ReplacementsRefused map[string]string

	pods   map[string]*corev1.Pod
	claims map[string]*corev1.PersistentVolumeClaim
}

// Sight is the observation of one instance's manager.
type Sight struct {
	// Report is the last report; nil while the instance is unreachable. Age is how long ago it arrived.
	Report *protocol.Report
	Age    time.Duration
	// Last is the last report of an instance that has become unreachable.
	Last *protocol.Report
	// Asked is true once an attempt to reach the current Pod has finished, successfully or not.
	Asked bool
	// Silence is why that attempt returned no report, as described by ask.Cause.
	Silence string
	// Unread is the time since its server's state was last read. It is zero while reports have that state, and if the
	// caller has not waited for it.
	Unread time.Duration
}

// Refusal describes a request that the API server rejects, with the remedy and a condition reason.
type Refusal struct{ Text, Reason string }

// Of creates the Facts from a Cluster as it was read, and from the Pods and PVCs that have its label.
func Of(read *api.Cluster, pods []corev1.Pod, claims []corev1.PersistentVolumeClaim) *Facts {
	f := &Facts{Cluster: read.Resolved(), pods: map[string]*corev1.Pod{}, claims: map[string]*corev1.PersistentVolumeClaim{}}
	for i := range pods {
		// A Pod of an earlier Cluster of this name is being deleted and is not ours.
		if metav1.IsControlledBy(&pods[i], f.Cluster) {
			f.pods[pods[i].Name] = &pods[i]
		}
	}
	for i := range claims {
		// A PVC holds data even if it has no owner or a different one.
		f.claims[claims[i].Name] = &claims[i]
	}
	return f
}

// Pods returns the Pods that the Cluster owns, by name.
func (f *Facts) Pods() map[string]*corev1.Pod { return f.pods }

// Claim returns a PVC with the Cluster's label; nil if there is none of that name.
func (f *Facts) Claim(name string) *corev1.PersistentVolumeClaim { return f.claims[name] }

// Nodes returns the nodes that the Pods are on.
func (f *Facts) Nodes() []string {
	var all []string
	for _, pod := range f.pods {
		if pod.Spec.NodeName != "" {
			all = append(all, pod.Spec.NodeName)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Names returns all instances that the status, a Pod or a PVC names, by ordinal.
func (f *Facts) Names() []string {
	all := slices.Clone(f.Cluster.Status.InstanceNames)
	for name := range f.pods {
		all = append(all, name)
	}
	for name, claim := range f.claims {
		all = append(all, name)
		if instance := claim.Labels[api.LabelInstance]; name == api.BinlogPVCName(instance) {
			all = append(all, instance)
		}
	}
	all = slices.DeleteFunc(all, func(name string) bool { _, ok := f.Cluster.InstanceOrdinal(name); return !ok })
	slices.SortFunc(all, func(a, b string) int {
		m, _ := f.Cluster.InstanceOrdinal(a)
		n, _ := f.Cluster.InstanceOrdinal(b)
		return int(m - n)
	})
	return slices.Compact(all)
}

// SecretNames returns the Secrets whose existence matters: the Cluster-wide ones first, then each instance's.
func (f *Facts) SecretNames() []string {
	var all []string
	for _, n := range f.needs() {
		all = append(all, n.secret)
	}
	for _, name := range f.Names() {
		all = append(all, api.ServerTLSSecretName(name), f.Cluster.MySQLTLSSecretName(name))
	}
	return all
}

// need is a Secret that must exist before a Pod is created, its purpose, and the condition that explains its absence.
type need struct{ secret, what, condition string }

// needs returns the Secrets that every instance requires. An instance with data requires only those without which its
// Pod cannot start. A password that its server was initialized with, or the CA that signed its certificates, may be
// missing or wrong by now.
func (f *Facts) needs() []need {
	c := f.Cluster
	list := []need{{c.ReplicaTLSSecretName(), "certificates", api.ConditionCertificatesReady}}
	if c.Established() {
		return append(list,
			need{c.ControlSecretName(), "credentials", api.ConditionCredentialsReady},
			need{c.ReplicationSecretName(), "credentials", api.ConditionCredentialsReady})
	}
	return append(list,
		need{c.CASecretName(), "certificates", api.ConditionCertificatesReady},
		need{c.ClientTLSSecretName(), "certificates", api.ConditionCertificatesReady})
}

// WaitsForVolume reports whether a PVC is still unbound, or the spec has a new class. The storage classes are then needed.
func (f *Facts) WaitsForVolume() bool {
	for _, claim := range f.claims {
		if waits(claim) {
			return true
		}
	}
	return slices.ContainsFunc(f.volumeKinds(), volumeKind.classEdited)
}

// Snapshot builds the snapshot from the facts.
func (f *Facts) Snapshot() snapshot.Snapshot {
	s := snapshot.Snapshot{
		Now: f.Now, NewAttempt: f.NewAttempt, Cluster: f.Cluster, Lease: f.Lease, DeletedNodes: f.DeletedNodes,
		Fresh: f.Fresh, NotReadyYet: f.notReadyYet(), NextPodRefused: f.NextPodRefused,
	}
	if errs := validate.Cluster(f.Cluster); len(errs) > 0 {
		s.SpecProblem = errs.ToAggregate().Error()
	}
	if errs := validate.Dangers(f.Cluster); len(errs) > 0 {
		s.SpecDanger = errs.ToAggregate().Error()
	}
	if ready := meta.FindStatusCondition(f.Cluster.Status.Conditions, api.ConditionCertificatesReady); ready != nil && ready.Reason == api.ReasonCertificateUnusable {
		s.UnfitCertificates = ready.Message
	}
	waiting, classes := &timeouts{now: f.Now}, classesOf(f.Classes)
	for _, name := range f.Names() {
		s.Instances = append(s.Instances, f.instance(name, classes, waiting))
	}
	s.Patience, s.Adoption, s.Storage = waiting.again, f.adoption(), f.storage(&s, classes)
	s.Resolve(protocol.TimelineOf(&f.Cluster.Status))
	return s
}

// notReadyYet returns what is missing before the instances' Pods can be created. A Cluster's first server is
// initialized with all passwords, and none of them is corrected afterwards.
func (f *Facts) notReadyYet() string {
	if ref := f.Cluster.Spec.ImageCatalogRef; ref != nil && f.Cluster.WantedImage() == "" {
		return "an image of series " + ref.Series + " in " + string(ref.Kind) + " " + ref.Name + " (see the condition SpecValid)"
	}
	conditions := f.Cluster.Status.Conditions
	ready := meta.FindStatusCondition(conditions, api.ConditionCredentialsReady)
	if !f.Cluster.Established() && (ready == nil || ready.Status != metav1.ConditionTrue) {
		if ready != nil && ready.Message != "" {
			return "credentials: " + ready.Message
		}
		return "credentials"
	}
	for _, n := range f.needs() {
		if f.Secrets[n.secret] {
			continue
		}
		if ready := meta.FindStatusCondition(conditions, n.condition); ready != nil && ready.Status == metav1.ConditionFalse {
			return n.what + ": " + ready.Message
		}
		return n.what + ": the Secret " + n.secret
	}
	return ""
}

// instance builds the snapshot of one instance.
func (f *Facts) instance(name string, classes *storageClasses, w *timeouts) snapshot.Instance {
	ordinal, _ := f.Cluster.InstanceOrdinal(name)
	refused := f.Refusals[name]
	i := snapshot.Instance{
		Name: name, Ordinal: ordinal, CertificateReady: f.Secrets[api.ServerTLSSecretName(name)] && f.Secrets[f.Cluster.MySQLTLSSecretName(name)],
		Refused: refused.Text, RefusedReason: refused.Reason, ReplacementRefused: f.ReplacementsRefused[name],
	}
	pod := f.pods[name]
	if pod != nil {
		i.Pod = podFacts(pod, objects.TemplateHash(f.Cluster, name, f.Objects), w)
		i.Pod.DeletionRequested = requests.DeletionRequested(pod.Annotations, f.Now)
		i.Pod.Cordoned = f.Cordoned[pod.Spec.NodeName] || i.Pod.DeletionRequested
		i.Pod.OtherImage = !objects.RunsWantedServer(f.Cluster, pod)
		MarkRollout(f.Cluster, name, pod.Annotations[api.AnnotationRevision], i.Pod)
		i.Pod.Repelled = i.Pod.TroubleReason == api.ReasonPodUnschedulable && relaxesAntiAffinity(f.Cluster, name)
		sight := f.Sights[name]
		// An instance that cannot be queried for lack of a certificate counts as unreachable.
		i.Report, i.Age, i.Asked, i.Unread = sight.Report, sight.Age, sight.Asked || f.Deaf && f.Cluster.Established(), sight.Unread
		i.Silence, i.LastReport = sight.Silence, sight.Last
		if c := podCondition(pod, corev1.PodScheduled); c != nil && c.Status == corev1.ConditionFalse {
			// An unscheduled Pod is never queried. Count its time without a node, so that elections do not wait for it
			// if that is long.
			i.Unread = max(i.Unread, f.Now.Sub(c.LastTransitionTime.Time))
		}
	}
	claims := []string{name}
	if f.Cluster.Spec.BinlogStorage != nil {
		claims = append(claims, api.BinlogPVCName(name))
	}
	for _, claim := range claims {
		if found := f.claims[claim]; found != nil {
			v := classes.volumeFacts(f.Cluster, found, pod, w)
			v.DeletedNode, v.NodeUnknown = f.VolumeNodes[claim].Deleted, f.VolumeNodes[claim].Unknown
			i.Volumes = append(i.Volumes, v)
		} else {
			i.MissingVolumes = append(i.MissingVolumes, claim)
		}
	}
	f.offlineResize(&i)
	f.deletions(&i)
	return i
}

// Replaced is the first of AllReplaced; empty when there is none.
func (f *Facts) Replaced() string {
	if all := f.AllReplaced(); len(all) > 0 {
		return all[0]
	}
	return ""
}

// AllReplaced are the instances whose Pods are to be replaced for a restart, a rollout, an offline expansion, a new
// token or a re-clone. Nothing is replaced while the primary changes.
func (f *Facts) AllReplaced() []string {
	c := f.Cluster
	if c.Status.PendingTransition() != nil {
		return nil
	}
	if c.RestartsAll() && !c.Hibernated() {
		return slices.Clone(c.Status.InstanceNames)
	}
	restart := api.ParseRestart(c.Annotations[api.AnnotationRestart])
	return slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool {
		pod := f.pods[name]
		outdated := pod != nil && restart.Means(name) && pod.Annotations[api.AnnotationRestart] != restart.Value
		step := c.RecreateStep(name)
		due := step != nil && pod != nil && step.PodUID == string(pod.UID) && pod.DeletionTimestamp == nil
		return !outdated && !due && !f.ReinitDue(name) && !f.stopsForResize(name) && !f.tokenInvalid(name)
	})
}

// ReinitDue reports whether a re-clone of an instance is requested, or an automatic one is due.
func (f *Facts) ReinitDue(instance string) bool {
	r := f.Cluster.Status.Repair(instance)
	return r != nil && r.State == api.RepairPending || slices.Contains(api.ParseReinit(f.Cluster.Annotations[api.AnnotationReinit]), instance)
}
