package labtest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// WithProfile gives a small Cluster the production profile. Its instances may still share a node.
func WithProfile(c *api.Cluster) *api.Cluster {
	c.Spec.Profile, c.Spec.Affinity.PodAntiAffinityType = api.ProfileProduction, "preferred"
	c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
	return c
}

// GrowthStorage returns volumes of a class and size. They grow up to maxSize, unless that is empty.
func GrowthStorage(class, size, maxSize string) api.StorageConfiguration {
	s := api.StorageConfiguration{StorageClass: &class, Size: resource.MustParse(size)}
	if maxSize != "" {
		s.MaxSize = new(resource.MustParse(maxSize))
	}
	return s
}

// Pair names another Cluster as the source, and declares the account that the other uses.
func Pair(c *api.Cluster, other string, follows bool) {
	password := &api.SecretKeySelector{Name: "regions", Key: "password"}
	role := api.ManagedRole{Name: "regions", AccountOptions: api.AccountOptions{PasswordSecret: password, Superuser: true}}
	c.Spec.Managed = &api.ManagedConfiguration{Roles: &[]api.ManagedRole{role}}
	c.Spec.Replica = &api.ReplicaConfiguration{Source: other, Enabled: &follows}
	c.Spec.ExternalClusters = []api.ExternalCluster{{
		Name: other, ConnectionParameters: &api.ConnectionParameters{Host: other + "-rw", User: "regions"},
		Password: password, SSLRootCert: &api.SecretKeySelector{Name: other + "-trust", Key: "servers.crt"},
	}}
}

// Create creates a Cluster that is deleted at the end of the test.
func Create(t *testing.T, e *framework.Environment, c *api.Cluster) client.ObjectKey {
	t.Helper()
	if err := e.Client.Create(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { Remove(t, e, client.ObjectKeyFromObject(c)) })
	return client.ObjectKeyFromObject(c)
}

// CreateReady creates a Cluster for the rest of the test and waits until it is Ready.
func CreateReady(t *testing.T, e *framework.Environment, c *api.Cluster) client.ObjectKey {
	t.Helper()
	key := Create(t, e, c)
	ExplainFailure(t, e, key)
	Ready(t, e, key)
	if !Status(t, e, key).Status.ReadOnly() {
		Must(t, e.AwaitWriteService(t.Context(), key))
	}
	return key
}

// Discard deletes a Cluster, if it is there.
func Discard(ctx context.Context, e *framework.Environment, key client.ObjectKey) error {
	at := time.Now()
	err := e.Client.Delete(ctx, &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}})
	if err == nil {
		NoteDiscarded(key.Name, at)
	}
	return client.IgnoreNotFound(err)
}

// Remove deletes a Cluster and waits until its Pods are gone, to free their resources.
func Remove(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	ctx := context.Background()
	if err := Discard(ctx, e, key); err != nil {
		t.Error(err)
	}
	err := framework.Await(ctx, "the Pods of "+key.String()+" to go", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
		pods, err := e.Pods(ctx, key)
		return len(pods) == 0, fmt.Sprintf("%d Pods", len(pods)), err
	})
	if err != nil {
		t.Error(err)
	}
}

// Ready waits until a Cluster is Ready.
func Ready(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	if err := e.AwaitReady(t.Context(), key, ReadyWithin, nil); err != nil {
		LogStatus(t, e, key)
		t.Fatal(err)
	}
}

// Status reads a Cluster.
func Status(t *testing.T, e *framework.Environment, key client.ObjectKey) *api.Cluster {
	t.Helper()
	c, err := e.Cluster(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Replica is an instance that is not the primary.
func Replica(t *testing.T, e *framework.Environment, key client.ObjectKey) string {
	t.Helper()
	c := Status(t, e, key)
	for _, name := range c.Status.InstanceNames {
		if name != c.Status.CurrentPrimary {
			return name
		}
	}
	t.Fatal("there is no replica")
	return ""
}

// ReplicasOf names the instances that are not the primary.
func ReplicasOf(c *api.Cluster) []string {
	return slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool { return name == c.Status.CurrentPrimary })
}

// Named returns the key of another object in the same namespace.
func Named(key client.ObjectKey, name string) client.ObjectKey {
	return client.ObjectKey{Namespace: key.Namespace, Name: name}
}

// ConditionMessage returns the message of a condition that is not True.
func ConditionMessage(c *api.Cluster, kind string) string {
	condition := meta.FindStatusCondition(c.Status.Conditions, kind)
	if condition == nil || condition.Status == metav1.ConditionTrue {
		return ""
	}
	return condition.Reason + ": " + condition.Message
}

// BecomesTrue waits for a condition of a Cluster.
func BecomesTrue(t *testing.T, e *framework.Environment, key client.ObjectKey, kind string) {
	t.Helper()
	Must(t, e.AwaitCondition(t.Context(), key, kind, metav1.ConditionTrue, ReadyWithin))
}

// AwaitReplicaReason waits until the condition ReplicaReady has a reason.
func AwaitReplicaReason(t *testing.T, e *framework.Environment, key client.ObjectKey, reason string) {
	t.Helper()
	begun, message := time.Now(), ""
	Must(t, framework.Await(t.Context(), key.Name+" to report "+reason, ReplicaWithin, func(ctx context.Context) (bool, string, error) {
		c, err := e.Cluster(ctx, key)
		if err != nil {
			return false, "", err
		}
		found := meta.FindStatusCondition(c.Status.Conditions, api.ConditionReplicaReady)
		if found == nil {
			return false, "no condition; " + framework.Describe(c), nil
		}
		message = found.Reason + ": " + found.Message
		return found.Reason == reason, message, nil
	}))
	t.Logf("after %.1f s, %s reports %s", time.Since(begun).Seconds(), key.Name, message)
}

// ReplicaWithin is how long a replica cluster may take to react to its spec or its source.
const ReplicaWithin = 2 * time.Minute

// RolloutReaches waits for a state of the present spec's rollout, and logs the way there. An unexpected halt fails at once.
func RolloutReaches(t *testing.T, e *framework.Environment, key client.ObjectKey, want api.RolloutState) (reached *api.RolloutStatus) {
	t.Helper()
	last := ""
	gomega.NewWithT(t).Eventually(func() api.RolloutState {
		c := Status(t, e, key)
		if reached = c.Status.Rollout; reached == nil || reached.ObservedGeneration != c.Generation {
			return ""
		}
		if now := fmt.Sprintf("%s: %s [%s]", reached.State, reached.Message, c.Status.Phase); now != last {
			t.Log(now)
			last = now
		}
		if reached.State == api.RolloutHalted && want != api.RolloutHalted {
			gomega.StopTrying(reached.Message).Now()
		}
		return reached.State
	}, 2*ReadyWithin, "200ms").Should(gomega.Equal(want))
	return reached
}

// ChangeSpec applies a JSON patch that sets one field, such as /spec/backup, to a value.
func ChangeSpec(t *testing.T, e *framework.Environment, key client.ObjectKey, path string, value any) {
	t.Helper()
	content, err := json.Marshal([]map[string]any{{"op": "add", "path": path, "value": value}})
	Must(t, err)
	_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "patch", "mysql", key.Name, "--type=json", "-p", string(content))
	Must(t, err)
}

// Patch returns a function that merges JSON into a Cluster.
func Patch(content string) func(*testing.T, *framework.Environment, client.ObjectKey) {
	return func(t *testing.T, e *framework.Environment, key client.ObjectKey) {
		t.Helper()
		Must(t, TryPatch(t, e, key, content))
	}
}

// TryPatch is patch, but returns the refusal. It also works in a test's cleanup.
func TryPatch(t *testing.T, e *framework.Environment, key client.ObjectKey, content string) (refused error) {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
	// On a saturated host, the request or its call of a webhook can time out. A merge patch is safe to repeat.
	gomega.NewWithT(t).Eventually(func() error {
		refused = e.Client.Patch(context.WithoutCancel(t.Context()), c, client.RawPatch(client.Merge.Type(), []byte(content)))
		if apierrors.IsInternalError(refused) || apierrors.IsTimeout(refused) {
			t.Logf("repeating the patch: %v", refused)
			return refused
		}
		return nil
	}, ReadyWithin, "500ms").Should(gomega.Succeed())
	return refused
}

// JSONMerge returns a JSON merge patch.
func JSONMerge(text string) client.Patch { return client.RawPatch(client.Merge.Type(), []byte(text)) }
