package provisioning

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/tablerestore"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// recovery connects a recovery to the Cluster and the mounted Secrets.
func (s *Subsystem) recovery() *provision.Recovery {
	file := s.RecoveryFile()
	return &provision.Recovery{
		Expected: func() bool { return awaitsRecovery(s.Cluster()) },
		Request:  func(ctx context.Context) (protocol.Recovery, error) { return s.recoveryRequest(ctx, file) },
		Owner:    s.recoveryOwner,
		Server: func(ctx context.Context) (mycnf.Input, error) {
			return s.Configuration.Configurer.WantedInput(ctx, s.Cluster())
		},
		RunDir:   s.Paths.Run,
		Snapshot: s.recoverySnapshot,
		MaxBytes: s.maxDataBytes,
		Seeds:    func() bool { return s.Cluster().Status.ReadOnly() },

		CleanUpRestores: tablerestore.CleanUpInherited,
	}
}

func awaitsRecovery(c *api.Cluster) bool { return c != nil && c.MayRecover() && !kube.HadData(c) }

// recoveryRequest waits until the mounted request reflects the spec as last seen. The kubelet updates it with a delay.
func (s *Subsystem) recoveryRequest(ctx context.Context, file string) (request protocol.Recovery, err error) {
	_, waitErr := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool {
		if !awaitsRecovery(c) {
			err = errors.New("the Cluster no longer waits for a recovery")
			return true
		}
		var present bool
		request, present, err = readRequest[protocol.Recovery](file)
		return err != nil || present && request.Generation >= c.Generation
	})
	return request, cmp.Or(waitErr, err)
}

// readRequest decodes a file of the store Secret.
func readRequest[T any](file string) (request T, present bool, err error) {
	b, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(b) == 0 {
		return request, false, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &request)
	}
	if err != nil {
		return request, false, fmt.Errorf("%s: %w", file, err)
	}
	return request, true, nil
}

// recoveryOwner is the account that spec.bootstrap gives a new password, if any.
func (s *Subsystem) recoveryOwner(ctx context.Context) (provision.Account, error) {
	if s.Cluster().RecoversIfExists() {
		database, err := s.database(ctx)
		return database.Owner, err
	}
	r := s.Cluster().Recovery()
	if r == nil || r.Secret == nil {
		return provision.Account{}, nil
	}
	user, password, err := s.Credentials.Account("app")
	if user = cmp.Or(r.Owner, user); err == nil && (user == "" || api.ReservedAccount(user)) {
		err = fmt.Errorf("%q is not an application account; set spec.bootstrap.recovery.owner", user)
	}
	return provision.Account{User: user, Password: password}, err
}

// recoverySnapshot implements provision.Recovery.Snapshot.
func (s *Subsystem) recoverySnapshot(ctx context.Context) (string, error) {
	c, err := kube.Await(ctx, s.Cluster, func(c *api.Cluster) bool { return c != nil })
	if err != nil || !awaitsRecovery(c) || c.Status.RecoverySnapshot == nil {
		return "", err
	}
	return c.Status.RecoverySnapshot.Name, nil
}

// maxDataBytes implements provision.Recovery.MaxBytes.
func (s *Subsystem) maxDataBytes() int64 {
	if limit := s.Cluster().Spec.Storage.MaxSize; limit != nil {
		return limit.Value()
	}
	return 0
}
