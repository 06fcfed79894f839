package suite

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// assignedUID is a user such as OpenShift assigns to a namespace. No image has a passwd entry for it.
const assignedUID = int64(1000680000)

// The lab has no security context constraints, so the test sets the IDs that restricted-v2 would. It covers every kind
// of Pod: the operator, instances (initialized, cloned and recovered), the volume store's server and the backup Jobs.
func TestEverythingRunsWithAnAssignedUID(t *testing.T) {
	extended(featureOperator).require(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	assigned := &corev1.PodSecurityContext{
		RunAsNonRoot: new(true), RunAsUser: new(assignedUID), RunAsGroup: new(int64(0)), FSGroup: new(assignedUID),
		SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
	t.Cleanup(func() {
		if err := setOperatorIDs(context.Background(), e, `{"runAsUser":null,"runAsGroup":null,"fsGroup":null}`); err != nil {
			t.Error(err)
		}
	})
	must(t, setOperatorIDs(ctx, e, fmt.Sprintf(`{"runAsUser":%d,"runAsGroup":0,"fsGroup":%[1]d}`, assignedUID)))

	claim := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "assigned-backups"},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}
	must(t, e.Client.Create(ctx, claim))
	store := api.Store{VolumeStore: &api.VolumeStore{ClaimName: claim.Name, Path: "mysql"}}
	source := newCluster("assigned", 2)
	source.Spec.PodSecurityContext, source.Spec.Backup = assigned, framework.Archiving(store)
	key := create(t, e, source)
	explainFailure(t, e, key)
	ready(t, e, key)
	for _, name := range status(t, e, key).Status.InstanceNames {
		process, err := e.Kubectl(ctx, "-n", namespace, "exec", name, "-c", "mysql", "--", "cat", "/proc/1/status")
		must(t, err)
		g.Expect(process).To(And(MatchRegexp(`Uid:\s+%d\s`, assignedUID), MatchRegexp(`Gid:\s+0\s`)))
		g.Expect(asRoot(t, e, key, name, "SELECT @@tmpdir")).To(ConsistOf("/var/lib/mysql/cnmsql/tmp"))
	}

	db, w := startWriter(t, e, key, "ledger")
	becomesTrue(t, e, key, api.ConditionRecoverable)
	writeMore(t, w)
	w.Stop()
	target := targetNow(t)
	must(t, e.SQL(ctx, named(key, status(t, e, key).Status.CurrentPrimary), key.Name, "DELETE FROM app.ledger"))
	must(t, e.AwaitArchived(ctx, db, readyWithin))
	restored := withNewPassword(t, e, tested.RecoveredCluster(named(key, "assigned-copy"), key.Name, store, target))
	restored.Spec.PodSecurityContext = assigned
	recovered := create(t, e, restored)
	explainFailure(t, e, recovered)
	ready(t, e, recovered)
	matchesLedger(t, w, recoveredKeys(t, e, recovered, "ledger"))
}

// setOperatorIDs merges a JSON object into the security context of the operator's Pod.
func setOperatorIDs(ctx context.Context, e *framework.Environment, ids string) error {
	_, err := e.Kubectl(ctx, "-n", framework.OperatorNamespace, "patch", "deployment", framework.OperatorName, "--type=merge",
		"-p", `{"spec":{"template":{"spec":{"securityContext":`+ids+`}}}}`)
	if err != nil {
		return err
	}
	return e.OperatorReady(ctx)
}

// The primary's Pod gets a new address and stays the primary, and commits wait until the only replica reconnects. The
// logged write gaps show what the DNS cache costs with a headless Service.
func TestAReplicaFindsARecreatedPrimary(t *testing.T) {
	extended(featureFailover).parallel(t)
	for _, kind := range []api.InstanceServiceKind{api.InstanceServiceHeadless, api.InstanceServiceClusterIP} {
		t.Run(string(kind), func(t *testing.T) {
			e, g := environment(t), NewWithT(t)
			c := newCluster("dns-"+strings.ToLower(string(kind)), 2)
			c.Spec.FailoverDelay = 180
			c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{InstanceServices: kind}}
			key := create(t, e, c)
			ready(t, e, key)
			primary := status(t, e, key).Status.CurrentPrimary
			old := pod(t, e, key, primary)
			gap := whileWriting(t, e, key, func() {
				// Killed first: a manager that is asked to stop hands over the primary role.
				must(t, e.KillContainer(t.Context(), named(key, primary)))
				_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pod", primary, "--grace-period=0", "--force")
				must(t, err)
				g.Eventually(func() (bool, error) {
					now := &corev1.Pod{}
					err := e.Client.Get(t.Context(), named(key, primary), now)
					return now.UID != old.UID && now.Status.PodIP != "", err
				}, readyWithin, "200ms").Should(BeTrue(), "a new Pod with an address")
			})
			t.Logf("%s: write gap %s; address %s, now %s", kind, gap.Round(100*time.Millisecond), old.Status.PodIP, pod(t, e, key, primary).Status.PodIP)
			g.Expect(status(t, e, key).Status.CurrentPrimary).To(Equal(primary))
		})
	}
}
