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
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

// Facts are what was read of a Cluster. A reader fills in what it can; what stays empty is not known.
type Facts struct {
	// Now is the reader's clock, NewAttempt a fresh id for a transition.
	Now        time.Time
	NewAttempt string
	// Cluster is the object with its defaults filled in.
	Cluster *api.Cluster
	// Objects are the options by which Pods would be made now.
	Objects objects.Options
	// Secrets are those of SecretNames that exist.
	Secrets map[string]bool
	// Classes are the storage classes, needed when WaitsForVolume; nil when they may not be read.
	Classes *storagev1.StorageClassList
	// Cordoned are those of Nodes that take no more Pods.
	Cordoned map[string]bool
	Lease    snapshot.Lease
	// Timeline is ignored.
	//
	// Deprecated: Snapshot reads the timeline from the Cluster's status.
	Timeline gtid.Timeline
	// Fresh tells that every instance was asked anew after the Lease was looked at.
	Fresh bool
	// Deaf tells that there is no usable certificate by which instances could be asked.
	Deaf bool
	// Sights are what is known of each instance's manager.
	Sights map[string]Sight
	// Refusals are what the API server refuses to do for an instance.
	Refusals map[string]Refusal
	// NextPodRefused is why the API server would refuse a new Pod of the instance Replaced; empty when it would not.
	NextPodRefused string
	// ReplacementsRefused is why the replacement of each of AllReplaced would fail; empty when it would not.
	ReplacementsRefused map[string]string

	pods   map[string]*corev1.Pod
	claims map[string]*corev1.PersistentVolumeClaim
}

// Sight is what is known of one instance's manager.
type Sight struct {
	// Report is the last one; nil while the instance is silent. Age is how long ago it arrived.
	Report *protocol.Report
	Age    time.Duration
	// Asked tells that an attempt to reach the present Pod has finished, one way or the other.
	Asked bool
	// Silence is why that attempt gave no report, as ask.Cause says it.
	Silence string
	// Unread is how long ago its server's facts were last had; zero while they come, and when nobody has waited for them.
	Unread time.Duration
}

// Refusal is what the API server refuses and what to do about it, with a condition's reason.
type Refusal struct{ Text, Reason string }

// Of begins the facts of a Cluster as it was read, with the Pods and volume claims that carry its label.
func Of(read *api.Cluster, pods []corev1.Pod, claims []corev1.PersistentVolumeClaim) *Facts {
	f := &Facts{Cluster: read.DeepCopy(), pods: map[string]*corev1.Pod{}, claims: map[string]*corev1.PersistentVolumeClaim{}}
	f.Cluster.Default()
	for i := range pods {
		// A Pod of an earlier Cluster of this name is on its way out and not ours.
		if metav1.IsControlledBy(&pods[i], f.Cluster) {
			f.pods[pods[i].Name] = &pods[i]
		}
	}
	for i := range claims {
		// One that lost its owner, or had another, holds data all the same.
		f.claims[claims[i].Name] = &claims[i]
	}
	return f
}

// Pods are the Cluster's own, by name.
func (f *Facts) Pods() map[string]*corev1.Pod { return f.pods }

// Claim returns a PVC with the Cluster's label; nil if there is none of that name.
func (f *Facts) Claim(name string) *corev1.PersistentVolumeClaim { return f.claims[name] }

// Nodes are those that the Pods are on.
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

// Names are all instances that the status, a Pod or a claim names, by ordinal.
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

// SecretNames are the Secrets whose existence matters: those of the whole first, then each instance's.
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

// need is a Secret without which no Pod is made, what it is for, and the condition that tells why it is not there.
type need struct{ secret, what, condition string }

// needs are those of every instance. An instance that has data needs no more than its Pod does not start without: a password
// that its server was made with, or the authority that signed its certificates, may be missing or wrong by now.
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

// WaitsForVolume tells that a claim has no volume yet, so that the storage classes tell why.
func (f *Facts) WaitsForVolume() bool {
	for _, claim := range f.claims {
		if waits(claim) {
			return true
		}
	}
	return false
}

// Snapshot is what the facts come to.
func (f *Facts) Snapshot() snapshot.Snapshot {
	s := snapshot.Snapshot{
		Now: f.Now, NewAttempt: f.NewAttempt, Cluster: f.Cluster, Lease: f.Lease,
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
	waiting, classes := &patience{now: f.Now}, classesOf(f.Classes)
	for _, name := range f.Names() {
		s.Instances = append(s.Instances, f.instance(name, classes, waiting))
	}
	s.Patience, s.Adoption = waiting.again, f.adoption()
	s.Resolve(protocol.TimelineOf(&f.Cluster.Status))
	return s
}

// notReadyYet says what instances need before their Pods can be made and is not there. The first server of a Cluster is made
// with all passwords, and none of them is corrected afterwards.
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

// instance is what is known of one instance.
func (f *Facts) instance(name string, classes *storageClasses, w *patience) snapshot.Instance {
	ordinal, _ := f.Cluster.InstanceOrdinal(name)
	refused := f.Refusals[name]
	i := snapshot.Instance{
		Name: name, Ordinal: ordinal, CertificateReady: f.Secrets[api.ServerTLSSecretName(name)] && f.Secrets[f.Cluster.MySQLTLSSecretName(name)],
		Refused: refused.Text, RefusedReason: refused.Reason, ReplacementRefused: f.ReplacementsRefused[name],
	}
	pod := f.pods[name]
	if pod != nil {
		i.Pod = podFacts(pod, objects.TemplateHash(f.Cluster, name, f.Objects), w)
		i.Pod.Cordoned = f.Cordoned[pod.Spec.NodeName]
		i.Pod.OtherImage = !objects.RunsWantedServer(f.Cluster, pod)
		MarkRollout(f.Cluster, name, pod.Annotations[api.AnnotationRevision], i.Pod)
		sight := f.Sights[name]
		// Whoever cannot be asked for want of a certificate is silent, which is a fact like any other.
		i.Report, i.Age, i.Asked, i.Unread = sight.Report, sight.Age, sight.Asked || f.Deaf && f.Cluster.Established(), sight.Unread
		i.Silence = sight.Silence
		if c := podCondition(pod, corev1.PodScheduled); c != nil && c.Status == corev1.ConditionFalse {
			// Nobody is asked there, and nobody waited for who has had no node for long.
			i.Unread = max(i.Unread, f.Now.Sub(c.LastTransitionTime.Time))
		}
	}
	claims := []string{name}
	if f.Cluster.Spec.BinlogStorage != nil {
		claims = append(claims, api.BinlogPVCName(name))
	}
	for _, claim := range claims {
		if found := f.claims[claim]; found != nil {
			i.Volumes = append(i.Volumes, classes.volumeFacts(f.Cluster, found, pod, w))
		} else {
			i.MissingVolumes = append(i.MissingVolumes, claim)
		}
	}
	f.offlineResize(&i)
	return i
}

// Replaced is the first of AllReplaced; empty when there is none.
func (f *Facts) Replaced() string {
	if all := f.AllReplaced(); len(all) > 0 {
		return all[0]
	}
	return ""
}

// AllReplaced are the instances whose Pods are to be replaced for a restart, a rollout, an offline expansion or a
// re-clone. Nothing is replaced while the primary changes.
func (f *Facts) AllReplaced() []string {
	c := f.Cluster
	if c.Status.PendingTransition() != nil {
		return nil
	}
	restart, reinit := api.ParseRestart(c.Annotations[api.AnnotationRestart]), api.ParseReinit(c.Annotations[api.AnnotationReinit])
	return slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool {
		pod := f.pods[name]
		outdated := pod != nil && restart.Means(name) && pod.Annotations[api.AnnotationRestart] != restart.Value
		step := c.RecreateStep(name)
		due := step != nil && pod != nil && step.PodUID == string(pod.UID) && pod.DeletionTimestamp == nil
		return !outdated && !due && !slices.Contains(reinit, name) && !f.stopsForResize(name)
	})
}
