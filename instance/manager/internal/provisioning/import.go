package provisioning

import (
	"cmp"
	"context"
	"errors"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/importer"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
)

// newImporting connects an import to the Cluster and the mounted Secret.
func (s *Subsystem) newImporting() *provision.Importing {
	file := s.RecoveryFile()
	return &provision.Importing{
		Expected: func() bool { return awaitsImport(s.Cluster()) },
		Request:  func(ctx context.Context) (protocol.Recovery, error) { return s.importRequest(ctx, file) },
		Load:     importer.Load,
	}
}

func awaitsImport(c *api.Cluster) bool { return c != nil && c.Spec.Import() != nil && !kube.HadData(c) }

// importRequest waits until the mounted request reflects the spec as last seen.
func (s *Subsystem) importRequest(ctx context.Context, file string) (request protocol.Recovery, err error) {
	_, waitErr := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool {
		if !awaitsImport(c) {
			err = errors.New("the Cluster no longer waits for an import")
			return true
		}
		request, _, err = readRecovery(file)
		return err != nil || request.Import != nil && request.Generation >= c.Generation
	})
	return request, cmp.Or(waitErr, err)
}
