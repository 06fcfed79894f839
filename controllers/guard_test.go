package controllers_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/accounts/credentials"
	"cnmsql.co/operator/controllers/certificates"
	"cnmsql.co/operator/controllers/fencing"
	"cnmsql.co/operator/controllers/lease"
	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/services"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/controllers/topology"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/webhooks/validate"
)

// noInstances stands in for the instance managers of a Cluster that has no instances.
type noInstances struct{}

func (noInstances) Follow(types.NamespacedName, string, pki.Identity, []observer.Target) error {
	return nil
}
func (noInstances) Forget(types.NamespacedName)                      {}
func (noInstances) Look(types.NamespacedName, string) observer.Sight { return observer.Sight{} }
func (noInstances) Unasked(types.NamespacedName, string) bool        { return false }
func (noInstances) Refresh(context.Context, types.NamespacedName) map[string]*protocol.Report {
	return nil
}
func (noInstances) Report(types.NamespacedName, string) (protocol.Report, time.Duration, bool) {
	return protocol.Report{}, 0, false
}

func (noInstances) SetSemiSync(context.Context, types.NamespacedName, string, protocol.SemiSyncSettings) error {
	return nil
}

func reconcilers(s *fakeapi.Server) map[string]reconcile.Reconciler {
	recorder := events.NewFakeRecorder(1000)
	now := func() time.Time { return time.Unix(1_700_000_000, 0) }
	return map[string]reconcile.Reconciler{
		"topology": &topology.Reconciler{
			Client: s, Live: s.Live, Secrets: s.Live, Instances: noInstances{}, Events: recorder, Decide: decide.Run, Now: now,
			NewAttempt: func() string { return "attempt" },
		},
		"certificates": &certificates.Reconciler{
			Client: s, Live: s.Live, Instances: noInstances{}, Events: recorder, Now: now, CertManager: func() (bool, error) { return true, nil },
		},
		"credentials": &credentials.Reconciler{Client: s, Live: s.Live, Events: recorder, Password: func() string { return "generated" }},
		"fencing":     &fencing.Reconciler{Client: s, Events: recorder},
		"lease":       &lease.Reconciler{Client: s, Live: s.Live, Events: recorder, Now: now},
		"semisync":    &semisync.Reconciler{Client: s, Instances: noInstances{}, Events: recorder},
		"services":    &services.Reconciler{Client: s, Live: s.Live, Events: recorder},
	}
}

// An invalid Cluster can be stored while the webhook is down. No reconciler may panic on it or create an instance from
// it, and the condition SpecValid must report what the webhook would have.
func TestInvalidStoredClusterGetsAConditionAndNoInstance(t *testing.T) {
	raw, err := os.ReadFile("../config/testdata/refused.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var table struct {
		Works   json.RawMessage
		Changes []struct {
			Name   string
			Change json.RawMessage
		}
	}
	if err := yaml.Unmarshal(raw, &table); err != nil {
		t.Fatal(err)
	}
	guarded := 0
	for _, change := range table.Changes {
		changed, err := jsonpatch.MergePatch(table.Works, change.Change)
		if err != nil {
			t.Fatal(err)
		}
		c := &api.Cluster{}
		if json.Unmarshal(changed, c) != nil {
			continue // the CRD's schema rejects it, so it is never stored
		}
		c.Namespace, c.UID, c.Generation = "shop", "uid", 1
		if c.Name == "" {
			continue
		}
		t.Run(change.Name, func(t *testing.T) {
			wrong := validate.Cluster(c)
			s := fakeapi.New(t, c)
			all := reconcilers(s)
			for _, name := range []string{"credentials", "certificates", "services", "lease", "fencing", "semisync", "topology"} { // topology reads what the others wrote
				request := ctrl.Request{NamespacedName: client.ObjectKeyFromObject(c)}
				if result, err := reconciled(t, name, all[name], request); err == nil && result.RequeueAfter > 0 && result.RequeueAfter < time.Second {
					t.Errorf("%s requeues after %s", name, result.RequeueAfter)
				}
			}
			if len(wrong) == 0 {
				return // only the CRD rejects it, and it is harmless
			}
			guarded++
			now := &api.Cluster{}
			if err := s.Live.Get(t.Context(), client.ObjectKeyFromObject(c), now); err != nil {
				t.Fatal(err)
			}
			condition := meta.FindStatusCondition(now.Status.Conditions, api.ConditionSpecValid)
			if condition == nil || condition.Status != metav1.ConditionFalse || !strings.Contains(condition.Message, wrong[0].Field) {
				t.Errorf("condition %+v, want one about %s", condition, wrong[0].Field)
			}
			for _, list := range []client.ObjectList{&corev1.PodList{}, &corev1.PersistentVolumeClaimList{}} {
				if err := s.Live.List(t.Context(), list); err != nil {
					t.Fatal(err)
				}
				if n := meta.LenList(list); n > 0 {
					t.Errorf("%d of %T", n, list)
				}
			}
		})
	}
	if guarded < 50 {
		t.Errorf("only %d cases reach the reconcilers' validation; is the table still read?", guarded)
	}
}

// reconciled turns a panic into a test failure that names the reconciler.
func reconciled(t *testing.T, name string, r reconcile.Reconciler, request ctrl.Request) (result ctrl.Result, err error) {
	t.Helper()
	defer func() {
		if p := recover(); p != nil {
			t.Errorf("%s panicked: %v", name, p)
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return r.Reconcile(t.Context(), request)
}
