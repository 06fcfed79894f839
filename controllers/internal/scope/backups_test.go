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
		err := AwaitBackups{Live: server}.Start(t.Context())
		if late := time.Since(server.done); err == nil || late < 0 || late > rightsAgain {
			t.Errorf("stopped %s after the upgrade, with %v", late, err)
		}
	})
}
