package provisioning

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// newImporting connects an import to the Cluster and the mounted Secret.
func (s *Subsystem) newImporting() *provision.Importing {
	file := s.RecoveryFile()
	return &provision.Importing{
		Expected: func() bool { return awaitsImport(s.Cluster()) },
		Request:  func(ctx context.Context) (protocol.Recovery, error) { return s.importRequest(ctx, file) },
		Load:     LoadImport,
		Copy:     s.importServer,
	}
}

func awaitsImport(c *api.Cluster) bool { return c != nil && c.Spec.Import() != nil && !kube.HadData(c) }

// importRequest waits until the mounted request reflects the spec as last seen.
func (s *Subsystem) importRequest(ctx context.Context, file string) (request protocol.Recovery, err error) {
	_, waitErr := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool {
		if !awaitsImport(c) || c.AwaitsServerImport() {
			err = errors.New("the Cluster no longer waits for the import of a backup")
			return true
		}
		request, _, err = readRequest[protocol.Recovery](file)
		return err != nil || request.Import != nil && request.Generation >= c.Generation
	})
	return request, cmp.Or(waitErr, err)
}

// importServer implements provision.Importing.Copy.
func (s *Subsystem) importServer(ctx context.Context, r provision.SeedRequest, target *sql.DB, progress func(percent int32)) (provision.Loaded, error) {
	from, err := source.Open(r.Access)
	if err != nil {
		return provision.Loaded{}, err
	}
	defer from.Close()
	events, err := source.ReadEvents(ctx, from)
	if err != nil {
		return provision.Loaded{}, fmt.Errorf("reading the scheduled events: %w", err)
	}
	var skipped []schema.Skipped
	copied, err := dump.CopyOnce(ctx, dump.Options{
		Source: from, Target: target, Dialect: s.Dialect.OrDefault(), Progress: progress, Log: s.Log.WithName("dump"),
		Skipped: func(item schema.Skipped) { skipped = append(skipped, item) },
	}, r.Want.AllowWrites)
	if errors.Is(err, dump.ErrWritten) {
		err = &source.Error{Problems: []protocol.SourceProblem{{Reason: api.ReasonSourceWritable, Message: fmt.Sprintf(
			"The import starts again, because %v. Stop whatever clears or bypasses read_only. %s", err, source.AcceptWrites)}}}
	}
	return provision.Loaded{Databases: copied.Databases, SchedulerOff: events.SchedulerOff, Outcome: protocol.Imported{
		Host: r.Access.Host, WritesAllowed: r.Want.AllowWrites, Server: copied.Server, ConsistentAt: copied.ConsistentAt, Tables: copied.Tables,
		Warning: describeSkipped(skipped, s.Instance),
	}}, err
}
