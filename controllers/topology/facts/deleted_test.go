package facts

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

func TestATokenIsInvalidFromTheRecreationOfItsAccountUntilItsRenewal(t *testing.T) {
	const day = 24 * time.Hour
	for name, tc := range map[string]struct {
		pod, account, lastRead time.Duration // ages
		invalid                bool
	}{
		"created together":         {time.Minute, time.Minute - time.Second, 0, false},
		"the watch is still open":  {day, time.Minute, 0, true},
		"the watch has ended":      {day, 20 * time.Minute, 15 * time.Minute, true},
		"the manager reads again":  {day, 20 * time.Minute, time.Minute, false},
		"recreated long ago":       {day, 2 * time.Hour, 2 * time.Hour, false},
		"the Pod was replaced too": {time.Second, time.Minute, 0, false},
	} {
		pod, account := aPod("c1-1"), &corev1.ServiceAccount{}
		pod.CreationTimestamp.Time, account.CreationTimestamp.Time = start.Add(-tc.pod), start.Add(-tc.account)
		f := read(start, aCluster(), pod)
		f.ServiceAccounts = map[string]*corev1.ServiceAccount{"c1-1": account}
		f.Sights = map[string]Sight{"c1-1": {Report: &protocol.Report{Role: protocol.Role{IntentAgeMillis: tc.lastRead.Milliseconds()}}}}
		if got := f.Snapshot().Instances[0].Pod.TokenInvalid; got != tc.invalid {
			t.Errorf("%s: invalid is %t", name, got)
		}
	}
}

func TestTheFinalizerThatDelaysAReplacementIsNamed(t *testing.T) {
	pod, claim, account := aPod("c1-1"), objects.PVCs(aCluster(), "c1-2")[0], &corev1.ServiceAccount{}
	pod.Status.ContainerStatuses = nil
	for _, m := range []*metav1.ObjectMeta{&pod.ObjectMeta, &claim.ObjectMeta, &account.ObjectMeta} {
		m.DeletionTimestamp, m.Finalizers = &metav1.Time{Time: start}, []string{"kubernetes.io/pvc-protection", "example.com/hold"}
	}
	f := read(start, aCluster(), pod, claim, aPod("c1-3"))
	f.ServiceAccounts = map[string]*corev1.ServiceAccount{"c1-3": account}
	for n := range 3 {
		i := f.Snapshot().Instances[n]
		if !strings.Contains(i.HeldBack, "example.com/hold") || strings.Contains(i.HeldBack, "protection") || (i.ReplacementRefused != "") != (n == 2) {
			t.Errorf("%s: held back by %q, refused for %q", i.Name, i.HeldBack, i.ReplacementRefused)
		}
	}
}
