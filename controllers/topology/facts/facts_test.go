package facts

import (
	"fmt"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

var start = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

func aCluster() *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1", Generation: 1}}
	c.Spec.Instances = 2
	c.Spec.Storage.Size = resource.MustParse("1Gi")
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: api.ConditionCredentialsReady, Status: metav1.ConditionTrue, Reason: "Reconciled"})
	return c
}

func aPod(name string) *corev1.Pod {
	c := aCluster()
	c.Default()
	pod := objects.Pod(c, name, objects.Options{})
	pod.UID = types.UID("pod-" + name)
	pod.Status.Phase = corev1.PodRunning
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: podlayout.ContainerMySQL, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}
	return pod
}

// read returns the facts of a Cluster and its objects.
func read(now time.Time, all ...any) *Facts {
	var c *api.Cluster
	var pods []corev1.Pod
	var claims []corev1.PersistentVolumeClaim
	classes := &storagev1.StorageClassList{}
	for _, o := range all {
		switch o := o.(type) {
		case *api.Cluster:
			c = o
		case *corev1.Pod:
			pods = append(pods, *o)
		case *corev1.PersistentVolumeClaim:
			claims = append(claims, *o)
		case *storagev1.StorageClass:
			classes.Items = append(classes.Items, *o)
		default:
			panic(fmt.Sprintf("%T", o))
		}
	}
	f := Of(c, pods, claims)
	f.Now, f.Classes = now, classes
	f.Secrets = map[string]bool{}
	for _, name := range f.SecretNames() {
		f.Secrets[name] = true
	}
	return f
}

func snapshotAt(now time.Time, all ...any) snapshot.Snapshot { return read(now, all...).Snapshot() }

func TestReplacedIsEmptyDuringAPrimaryChange(t *testing.T) {
	c := aCluster()
	c.Annotations = map[string]string{api.AnnotationReinit: "c1-2"}
	c.Status.InstanceNames, c.Status.CurrentPrimaryGeneration = []string{"c1-1", "c1-2"}, 3
	for generation, want := range map[int64]string{4: "", 3: "c1-2"} {
		c.Status.PrimaryTransition = &api.PrimaryTransition{To: "c1-1", Generation: generation}
		if got := read(start, c).Replaced(); got != want {
			t.Errorf("with a change for generation %d: %q, want %q", generation, got, want)
		}
	}
}

func TestReportCountsOnlyWhileItsPodExists(t *testing.T) {
	f := read(start, aCluster(), aPod("c1-1"), objects.PVCs(aCluster(), "c1-2")[0])
	f.Sights = map[string]Sight{
		"c1-1": {Report: &protocol.Report{Instance: "c1-1"}, Age: time.Second, Asked: true, Unread: time.Minute},
		"c1-2": {Report: &protocol.Report{Instance: "c1-2"}, Asked: true},
	}
	s := f.Snapshot()
	if i := s.Instances[0]; i.Report == nil || i.Age != time.Second || !i.Asked || i.Unread != time.Minute {
		t.Errorf("c1-1 %+v", i)
	}
	if i := s.Instances[1]; i.Name != "c1-2" || i.Report != nil || i.Asked {
		t.Errorf("c1-2, which has no Pod: %+v", i)
	}
}

func TestInstanceIsUnreachableWithoutAClientCertificate(t *testing.T) {
	for _, established := range []bool{false, true} {
		c := aCluster()
		if established {
			c.Status.CurrentPrimary = "c1-1"
		}
		f := read(start, c, aPod("c1-1"))
		if f.Snapshot().Instances[0].Asked {
			t.Error("it counts as queried before the first attempt")
		}
		f.Deaf = true
		if asked := f.Snapshot().Instances[0].Asked; asked != established {
			t.Errorf("without a certificate, established %t: asked %t", established, asked)
		}
	}
}

func TestUnscheduledInstanceIsUnreadSinceItLostItsNode(t *testing.T) {
	pod := aPod("c1-2")
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, LastTransitionTime: metav1.NewTime(start.Add(-48 * time.Hour))}}
	s := snapshotAt(start, aCluster(), aPod("c1-1"), pod)
	if got := []time.Duration{s.Instances[0].Unread, s.Instances[1].Unread}; !slices.Equal(got, []time.Duration{0, 48 * time.Hour}) {
		t.Errorf("unread for %v", got)
	}
}

func TestNodesAreThoseOfTheClustersOwnPods(t *testing.T) {
	one, two, foreign := aPod("c1-1"), aPod("c1-2"), aPod("c1-3")
	one.Spec.NodeName, two.Spec.NodeName, foreign.Spec.NodeName = "b", "b", "c"
	foreign.OwnerReferences[0].UID = "uid-before"
	f := read(start, aCluster(), one, two, foreign)
	if got := f.Nodes(); !slices.Equal(got, []string{"b"}) {
		t.Errorf("nodes %v", got)
	}
	f.Cordoned = map[string]bool{"b": true}
	for _, i := range f.Snapshot().Instances {
		if !i.Pod.Cordoned {
			t.Errorf("%s is not on a cordoned node", i.Name)
		}
	}
}

// A server keeps the passwords that it was initialized with. A recreated Pod needs only the Secrets that it cannot start
// without.
func TestInstanceWithDataNeedsNoBootstrapPasswords(t *testing.T) {
	bad := metav1.Condition{Type: api.ConditionCredentialsReady, Status: metav1.ConditionFalse, Reason: api.ReasonSecretIncomplete, Message: "Secret c1-app: the password holds a line break"}
	c := aCluster()
	meta.SetStatusCondition(&c.Status.Conditions, bad)
	if got := snapshotAt(start, c).NotReadyYet; got != "credentials: "+bad.Message {
		t.Errorf("the first server: %q", got)
	}
	c.Status.CurrentPrimary = "c1-1"
	if got := snapshotAt(start, c).NotReadyYet; got != "" {
		t.Errorf("one with data waits for %q", got)
	}
	f := read(start, c)
	for _, name := range []string{c.AppSecretName(), c.RootSecretName(), c.CASecretName(), c.ClientTLSSecretName()} {
		f.Secrets[name] = false
	}
	if got := f.Snapshot().NotReadyYet; got != "" {
		t.Errorf("it waits for %q", got)
	}
	for _, name := range []string{c.ControlSecretName(), c.ReplicationSecretName(), c.ReplicaTLSSecretName()} {
		f := read(start, c)
		if f.Secrets[name] = false; f.Snapshot().NotReadyYet == "" {
			t.Errorf("its Pod does not start without %s", name)
		}
	}
}

// The operator checks that every Secret that a Pod requires exists before it creates the Pod.
func TestEveryRequiredSecretOfAPodIsChecked(t *testing.T) {
	c := aCluster()
	c.Status.CurrentPrimary, c.Status.InstanceNames = "c1-1", []string{"c1-1"}
	looked := Of(c, nil, nil).SecretNames()
	check := func(name string, optional *bool) {
		if (optional == nil || !*optional) && !slices.Contains(looked, name) {
			t.Errorf("the Secret %s is not checked", name)
		}
	}
	for _, v := range aPod("c1-1").Spec.Volumes {
		if v.Secret != nil {
			check(v.Secret.SecretName, v.Secret.Optional)
		}
		if v.Projected != nil {
			for _, source := range v.Projected.Sources {
				check(source.Secret.Name, source.Secret.Optional)
			}
		}
	}
}

// The kubelet restarts a killed container. Only one that has long been down will not come back.
func TestPodIsStuckIfItsServerNeverRanOrHasLongBeenDown(t *testing.T) {
	never := unstartedPod()
	killed := aPod("c1-1")
	killed.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.NewTime(start)}}
	killed.Status.ContainerStatuses[0].RestartCount = 2
	killed.Status.ContainerStatuses[0].State = corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	for name, tc := range map[string]struct {
		pod   *corev1.Pod
		after time.Duration
		want  bool
	}{
		"it runs":               {aPod("c1-1"), time.Hour, false},
		"it never ran":          {never, 0, true},
		"it was killed":         {killed, restartTimeout - time.Second, false},
		"it does not come back": {killed, restartTimeout, true},
	} {
		w := &timeouts{now: start.Add(tc.after)}
		if got := podFacts(tc.pod, "", w); got.Stuck != tc.want {
			t.Errorf("%s: stuck %t", name, got.Stuck)
		}
		if name == "it was killed" && w.again != time.Second {
			t.Errorf("recheck after %s", w.again)
		}
	}
}

func TestTerminationMessagesIdentifyExitedManagers(t *testing.T) {
	ended := func(message string) *corev1.ContainerStateTerminated {
		return &corev1.ContainerStateTerminated{ExitCode: 137, Message: message}
	}
	for _, tc := range []struct {
		name        string
		state, last corev1.ContainerState
		want        []string
	}{
		{"it runs", corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, corev1.ContainerState{}, nil},
		{"it was started again", corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}, corev1.ContainerState{Terminated: ended(protocol.EndedMessage("a"))}, []string{"a"}},
		{"it has exited twice", corev1.ContainerState{Terminated: ended(protocol.EndedMessage("b"))}, corev1.ContainerState{Terminated: ended(protocol.EndedMessage("a"))}, []string{"b", "a"}},
		{"the kubelet does not know what became of it", corev1.ContainerState{Terminated: ended("The container could not be located when the pod was terminated")}, corev1.ContainerState{}, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			pod := aPod("c1-1")
			pod.Status.ContainerStatuses[0].State, pod.Status.ContainerStatuses[0].LastTerminationState = tc.state, tc.last
			if got := podFacts(pod, "", &timeouts{}).EndedBoots; !slices.Equal(got, tc.want) {
				t.Errorf("%q, want %q", got, tc.want)
			}
		})
	}
}

// On an unreachable node ContainersReady keeps its value, and only the Pod's Ready condition becomes False.
func TestReadinessIgnoresContainersReady(t *testing.T) {
	pod := aPod("c1-1")
	pod.Status.Conditions = []corev1.PodCondition{
		{Type: corev1.ContainersReady, Status: corev1.ConditionTrue}, {Type: corev1.PodReady, Status: corev1.ConditionFalse},
	}
	if podFacts(pod, "", &timeouts{now: start}).Ready {
		t.Error("Ready by its containers")
	}
	pod.Status.Conditions[0].Status, pod.Status.Conditions[1].Status = corev1.ConditionFalse, corev1.ConditionTrue
	if !podFacts(pod, "", &timeouts{now: start}).Ready {
		t.Error("not Ready by its containers")
	}
}

func TestSucceededPodHasEnded(t *testing.T) {
	pod := aPod("c1-1")
	pod.Status.Phase = corev1.PodSucceeded
	pod.Status.ContainerStatuses[0].State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 0}}
	if got := podFacts(pod, "", &timeouts{now: start}); got.Ended != "Succeeded" || got.Running {
		t.Errorf("%+v", got)
	}
}

// A deletion names its PVC by UID, and may shorten the grace period of a terminating Pod.
func TestSnapshotHasPVCUIDsOwnersAndGracePeriods(t *testing.T) {
	pod, claim := aPod("c1-1"), objects.PVCs(aCluster(), "c1-1")[0]
	pod.DeletionTimestamp, pod.DeletionGracePeriodSeconds = new(metav1.NewTime(start)), new(int64(1800))
	claim.UID = "uid-of-claim"
	i := snapshotAt(start, aCluster(), pod, claim).Instances[0]
	if !i.Pod.Terminating || i.Pod.GraceSeconds != 1800 || !i.Pod.GraceEnds.Equal(start) || i.Volumes[0].UID != "uid-of-claim" || !i.Volumes[0].Ours {
		t.Errorf("%+v, %+v", i.Pod, i.Volumes)
	}
	if i.Volumes[0].Former {
		t.Error("the Cluster's own claim counts as an earlier one's")
	}
	claim.OwnerReferences[0].UID = "uid-of-an-earlier-one"
	if v := snapshotAt(start, aCluster(), claim).Instances[0].Volumes[0]; !v.Former || v.Ours {
		t.Errorf("of an earlier Cluster: %+v", v)
	}
	claim.OwnerReferences = nil
	if v := snapshotAt(start, aCluster(), claim).Instances[0].Volumes[0]; v.Former {
		t.Errorf("left behind on purpose: %+v", v)
	}
}
