package scope

import (
	"context"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"pgregory.net/rapid"
)

func pod(name, version, node string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, ResourceVersion: version}, Spec: corev1.PodSpec{NodeName: node}}
}

func TestObjectsSurvivePacking(t *testing.T) {
	for _, o := range []runtime.Object{
		pod("a", "1", "n1"), &corev1.Pod{},
		&cmv1.Certificate{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: cmv1.CertificateSpec{DNSNames: []string{"a.shop"}}},
		&cmv1.Issuer{Spec: cmv1.IssuerSpec{IssuerConfig: cmv1.IssuerConfig{SelfSigned: &cmv1.SelfSignedIssuer{}}}},
		&metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: "a", Labels: map[string]string{"k": ""}}},
		&corev1.Secret{Data: map[string][]byte{"larger than a dictionary": []byte(strings.Repeat("0123456789", 100_000))}},
	} {
		g, c := NewWithT(t), &codec{kind: reflect.TypeOf(o).Elem()}
		packed, err := c.pack(o)
		g.Expect(packed, err).To(BeAssignableToTypeOf(&entry{}))
		g.Expect(c.pack(packed)).To(BeIdenticalTo(packed))
		g.Expect(c.unpack(packed)).To(Equal(o))
		g.Expect(c.unpack(cache.DeletedFinalStateUnknown{Key: "k", Obj: packed})).To(Equal(cache.DeletedFinalStateUnknown{Key: "k", Obj: o}))
	}
}

func TestAnyObjectCanBeTheDictionaryOfAnother(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := &codec{kind: reflect.TypeFor[corev1.Secret]()}
		words := rapid.SampledFrom(rapid.SliceOfN(rapid.StringN(1, 200, -1), 1, 8).Draw(t, "words"))
		for range 4 {
			text := strings.Repeat(strings.Join(rapid.SliceOfN(words, 1, 50).Draw(t, "text"), ""), rapid.IntRange(1, 300).Draw(t, "repeats"))
			secret := &corev1.Secret{Data: map[string][]byte{"key": []byte(text)}}
			if packed, err := c.pack(secret); err != nil || !reflect.DeepEqual(c.unpack(packed), secret) {
				t.Fatal("the Secret has changed", err)
			}
		}
	})
}

func TestReadersHandlersAndIndexesGetTransformedObjects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, events := NewWithT(t), watch.NewFake()
		source := &cache.ListWatch{WatchFuncWithContext: func(context.Context, metav1.ListOptions) (watch.Interface, error) { return events, nil }}
		i := newPackedInformer(source, &corev1.Pod{}, 0, cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc})
		node := func(o packedItem) string { return o.(*corev1.Pod).Spec.NodeName }
		g.Expect(i.SetTransform(func(o packedItem) (packedItem, error) {
			if p, ok := o.(*corev1.Pod); ok {
				p.Spec.NodeName = strings.ToUpper(p.Spec.NodeName)
			}
			return o, nil
		})).To(Succeed())
		var seen []string
		g.Expect(i.AddEventHandler(cache.ResourceEventHandlerFuncs{
			AddFunc:    func(o packedItem) { seen = append(seen, "+"+node(o)) },
			UpdateFunc: func(before, after packedItem) { seen = append(seen, node(before)+">"+node(after)) },
			DeleteFunc: func(o packedItem) { seen = append(seen, "-"+node(o)) },
		})).Error().NotTo(HaveOccurred())
		go i.RunWithContext(t.Context())

		events.Add(pod("a", "1", "n1"))
		events.Action(watch.Bookmark, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			ResourceVersion: "1", Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"},
		}})
		synctest.Wait()
		g.Expect(i.AddIndexers(cache.Indexers{"node": func(o packedItem) ([]string, error) { return []string{node(o)}, nil }})).To(Succeed())
		events.Modify(pod("a", "2", "n2"))
		events.Add(pod("b", "3", "n3"))
		events.Delete(pod("b", "4", "n3"))
		synctest.Wait()

		g.Expect(seen).To(Equal([]string{"+N1", "N1>N2", "+N3", "-N3"}))
		want, store := pod("a", "2", "N2"), i.GetIndexer()
		g.Expect(store.List()).To(ConsistOf(want))
		g.Expect(store.ByIndex(cache.NamespaceIndex, "shop")).To(ConsistOf(want))
		g.Expect(store.ByIndex("node", "N2")).To(ConsistOf(want))
		g.Expect(store.ByIndex("node", "N1")).To(BeEmpty())
		got, _, err := store.GetByKey("shop/a")
		g.Expect(got, err).To(Equal(want))
	})
}
