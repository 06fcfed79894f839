package manager

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/backup/restore"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
)

// recovery connects a recovery to the Cluster and the mounted Secrets.
func (m *manager) recovery() *provision.Recovery {
	file := filepath.Join(cmp.Or(m.Paths.Store, protocol.StoreDir), protocol.RecoveryFile)
	return &provision.Recovery{
		Expected: func() bool { return awaitsRecovery(m.data.cluster()) },
		Request:  func(ctx context.Context) (protocol.Recovery, error) { return m.data.recoveryRequest(ctx, file) },
		Owner:    m.data.recoveryOwner,
		Server:   func(ctx context.Context) (mycnf.Input, error) { return m.configurer.WantedInput(ctx, m.data.cluster()) },
		RunDir:   m.Paths.Run,
		Snapshot: m.data.recoverySnapshot,
		Seeds:    func() bool { return m.data.cluster().Status.ReadOnly() },

		CleanUpRestores: restore.CleanUpInherited,
	}
}

func awaitsRecovery(c *api.Cluster) bool { return c != nil && c.Recovery() != nil && !kube.HadData(c) }

// recoveryRequest waits until the mounted request reflects the spec as last seen. The kubelet updates it with a delay.
func (d *data) recoveryRequest(ctx context.Context, file string) (request protocol.Recovery, err error) {
	_, waitErr := kube.Await(ctx, d.cluster, func(c *api.Cluster) bool {
		if !awaitsRecovery(c) {
			err = errors.New("the Cluster no longer waits for a recovery")
			return true
		}
		var present bool
		request, present, err = readRecovery(file)
		return err != nil || present && request.Generation >= c.Generation
	})
	return request, cmp.Or(waitErr, err)
}

func readRecovery(file string) (request protocol.Recovery, present bool, err error) {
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

// recoveryOwner is the account that spec.bootstrap.recovery gives a new password, if any.
func (d *data) recoveryOwner(context.Context) (provision.Account, error) {
	r := d.cluster().Recovery()
	if r == nil || r.Secret == nil {
		return provision.Account{}, nil
	}
	user, password, err := d.account("app")
	if user = cmp.Or(r.Owner, user); err == nil && (user == "" || api.ReservedAccount(user)) {
		err = fmt.Errorf("%q is not an application account; set spec.bootstrap.recovery.owner", user)
	}
	return provision.Account{User: user, Password: password}, err
}
