package topology

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllertest"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"cnmsql.co/operator/controllers/objects"
)

// informed is a cache whose events the test produces.
type informed struct {
	cache.Cache
	informer *controllertest.FakeInformer
}

func (i informed) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	return i.informer, nil
}

func (informed) WaitForCacheSync(context.Context) bool { return true }

// The first Pod waits for these Secrets, and nothing polls for them.
func TestIssuedSecretsWakeTheirCluster(t *testing.T) {
	informer := controllertest.NewFakeInformer(controllertest.Synced)
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	defer queue.ShutDown()
	secrets := secretSource(informed{informer: informer}).(source.SyncingSource)
	if err := secrets.Start(t.Context(), queue); err != nil {
		t.Fatal(err)
	}
	if err := secrets.WaitForSync(t.Context()); err != nil {
		t.Fatal(err)
	}
	appears := func(name string, labels map[string]string) {
		informer.Add(&metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: labels}})
	}
	if appears("foreign", nil); queue.Len() != 0 {
		t.Fatal("a Secret of no Cluster wakes one")
	}
	c := aCluster()
	c.Default()
	for _, certificate := range objects.Certificates(c, []string{"c1-1"}) {
		name := certificate.Spec.SecretName
		if appears(name, certificate.Spec.SecretTemplate.Labels); queue.Len() != 1 {
			t.Fatalf("%s wakes %d Clusters", name, queue.Len())
		}
		woken, _ := queue.Get()
		queue.Done(woken)
		if woken.NamespacedName != shop {
			t.Errorf("%s wakes %s", name, woken)
		}
	}
}
