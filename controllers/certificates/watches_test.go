package certificates

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

func TestWatchesStartOnceAndOnlyWhenTheKindsExist(t *testing.T) {
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{cmv1.SchemeGroupVersion})
	watched := 0
	w := &watcher{mapper: mapper, watch: func(client.Object) error { watched++; return nil }}
	if ok, err := w.ready(); ok || err != nil || watched != 0 {
		t.Errorf("without the kinds: ready %v, %v, %d watches", ok, err, watched)
	}
	for _, kind := range []string{cmv1.CertificateKind, cmv1.IssuerKind} {
		mapper.Add(cmv1.SchemeGroupVersion.WithKind(kind), meta.RESTScopeNamespace)
	}
	for range 3 {
		if ok, err := w.ready(); !ok || err != nil {
			t.Errorf("with the kinds: ready %v, %v", ok, err)
		}
	}
	if watched != 2 {
		t.Errorf("%d watches", watched)
	}
}

// Uses the operator's own mapper, which caches discovery. Kinds that are installed later are found without a restart,
// and an unreachable API server is not mistaken for a missing cert-manager.
func TestCertManagerIsDetectedOnceInstalled(t *testing.T) {
	var installed, failing atomic.Bool
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if failing.Load() {
			http.Error(w, "the API server is restarting", http.StatusServiceUnavailable)
			return
		}
		group := metav1.APIGroup{Name: cmv1.SchemeGroupVersion.Group, Versions: []metav1.GroupVersionForDiscovery{{GroupVersion: cmv1.SchemeGroupVersion.String(), Version: "v1"}}}
		var answer any
		switch r.URL.Path {
		case "/api":
			answer = metav1.APIVersions{}
		case "/apis":
			list := metav1.APIGroupList{}
			if installed.Load() {
				list.Groups = append(list.Groups, group)
			}
			answer = list
		case "/apis/cert-manager.io":
			answer = group
		case "/apis/cert-manager.io/v1":
			answer = metav1.APIResourceList{GroupVersion: cmv1.SchemeGroupVersion.String(), APIResources: []metav1.APIResource{
				{Name: "certificates", Kind: cmv1.CertificateKind, Namespaced: true}, {Name: "issuers", Kind: cmv1.IssuerKind, Namespaced: true},
			}}
		}
		if answer == nil || !installed.Load() && strings.Contains(r.URL.Path, "cert-manager") {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answer)
	}))
	defer api.Close()
	mapper, err := apiutil.NewDynamicRESTMapper(&rest.Config{Host: api.URL}, api.Client())
	if err != nil {
		t.Fatal(err)
	}
	w := &watcher{mapper: mapper, watch: func(client.Object) error { return nil }}
	for range 2 {
		if ok, err := w.ready(); ok || err != nil {
			t.Errorf("not installed: ready %v, %v", ok, err)
		}
	}
	installed.Store(true)
	failing.Store(true)
	if ok, err := w.ready(); ok || err == nil {
		t.Errorf("the API server is unreachable: ready %v, %v", ok, err)
	}
	failing.Store(false)
	if ok, err := w.ready(); !ok || err != nil {
		t.Errorf("installed: ready %v, %v", ok, err)
	}
}

func TestFailedWatchIsRetried(t *testing.T) {
	mapper := meta.NewDefaultRESTMapper(nil)
	for _, kind := range []string{cmv1.CertificateKind, cmv1.IssuerKind} {
		mapper.Add(cmv1.SchemeGroupVersion.WithKind(kind), meta.RESTScopeNamespace)
	}
	refuse := true
	w := &watcher{mapper: mapper, watch: func(client.Object) error {
		if refuse {
			return errors.New("no")
		}
		return nil
	}}
	if ok, err := w.ready(); ok || err == nil {
		t.Errorf("ready %v, %v", ok, err)
	}
	refuse = false
	if ok, err := w.ready(); !ok || err != nil {
		t.Errorf("ready %v, %v", ok, err)
	}
}
