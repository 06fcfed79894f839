package provisioning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/internal/protocol"
)

// vacancyTimeout bounds one listing of the store.
const vacancyTimeout = 30 * time.Second

// vacant implements provision.Plan.Vacant.
func (s *Subsystem) vacant(ctx context.Context) error {
	request, err := s.vacancyRequest(ctx)
	if err == nil && request != nil && !request.Continues {
		err = s.checkVacant(ctx, request.Store)
	}
	if err == nil || protocol.CauseOf(err) == protocol.CauseArchiveExists {
		return err
	}
	return fmt.Errorf("the store of spec.backup may have an archive of this Cluster's name: %w", err)
}

func (s *Subsystem) checkVacant(ctx context.Context, settings protocol.Store) error {
	ctx, cancel := context.WithTimeout(ctx, vacancyTimeout)
	defer cancel()
	opened, err := store.Open(settings)
	if err == nil {
		err = repository.CheckVacant(ctx, opened, s.ClusterName, s.ClusterUID)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return protocol.Failf(protocol.CauseStoreUnreachable, "it did not respond in %s; check the endpoint and the network policies", vacancyTimeout)
	}
	return err
}

// vacancyRequest waits until the mounted request reflects the spec as last seen. It returns nil if the spec needs no
// check, and the operator's reason if that cannot resolve the store.
func (s *Subsystem) vacancyRequest(ctx context.Context) (request *protocol.Vacancy, err error) {
	file := filepath.Join(cmp.Or(s.Paths.Store, protocol.StoreDir), protocol.VacancyFile)
	_, waitErr := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool {
		if request = nil; c == nil || !c.NeedsVacantStore() {
			return c != nil
		}
		if request, _, err = readRequest[*protocol.Vacancy](file); request != nil && request.Generation >= c.Generation {
			return true
		}
		err = cmp.Or(err, unresolvedStore(c))
		return err != nil
	})
	return request, cmp.Or(waitErr, err)
}

// unresolvedStore returns the operator's problem with the store, such as a missing Secret; nil without one.
func unresolvedStore(c *api.Cluster) error {
	found := meta.FindStatusCondition(c.Status.Conditions, api.ConditionRecoverable)
	if found == nil || found.Status != metav1.ConditionFalse || found.Reason == api.ReasonNoBaseBackup || found.ObservedGeneration != c.Generation {
		return nil
	}
	return protocol.Failf(protocol.CauseStoreMisconfigured, "%s", found.Message)
}
