package scope

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// upgrading forbids Jobs at first, then has an outage, then allows everything.
type upgrading struct {
	client.Reader
	outage, done time.Time
}

func (u upgrading) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	_, jobs := list.(*batchv1.JobList)
	switch now := time.Now(); {
	case !jobs || now.After(u.done):
		return nil
	case now.After(u.outage):
		return errors.New("connection refused")
	}
	return apierrors.NewForbidden(batchv1.Resource("jobs"), "", errors.New("no permission"))
}

func TestTheOperatorRestartsOnlyOnceBackupsCanRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := upgrading{outage: time.Now().Add(time.Hour), done: time.Now().Add(2 * time.Hour)}
		err := AwaitFeatures{Live: server, Rights: Rights{NoBackups: errors.New("no permission")}}.Start(t.Context())
		if late := time.Since(server.done); err == nil || late < 0 || late > rightsInterval {
			t.Errorf("stopped %s after the upgrade, with %v", late, err)
		}
	})
}

// An operator for selected namespaces need not be allowed to read cluster-scoped kinds.
func TestAMissingPermissionDisablesOnlyItsFeature(t *testing.T) {
	server := limited{may: []string{"shop"}}
	r, err := RightsIn(t.Context(), server, "shop")
	if err != nil || r.NoClusterCatalogs == nil || errors.Join(r.NoBackups, r.NoAccounts, r.NoCatalogs) != nil {
		t.Fatalf("%+v, %v", r, err)
	}
	all, _ := Cache("shop")
	options, err := CacheFor(r)
	if err != nil || len(options.ByObject) != len(all.ByObject)-1 {
		t.Fatalf("%d of %d kinds are cached, %v", len(options.ByObject), len(all.ByObject), err)
	}
	for o := range options.ByObject {
		if _, is := o.(*api.ClusterImageCatalog); is {
			t.Error("ClusterImageCatalogs are cached")
		}
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if err := (AwaitFeatures{Live: server, Rights: r}).Start(ctx); err != nil {
			t.Errorf("restarted although nothing changed: %v", err)
		}
	})
}
