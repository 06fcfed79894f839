package manager

import (
	"context"
	"path/filepath"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/accounts/rotation"
	"cnmsql.co/operator/instance/mysql"
)

// passwordsWait is how long a new manager waits for the operator's passwords before it trusts the mounted ones for a
// repair. By then the kubelet has refreshed them.
const passwordsWait = 90 * time.Second

func (m *manager) runRotation(ctx context.Context) error {
	return rotation.New(rotation.Options{
		Keyring: m.data.keyring, Server: m.server, Accounts: m.declared, State: m.reporter.Report,
		PublishDir: filepath.Join(m.Paths.Run, "passwords"), Changed: m.wake, Log: m.log.WithName("passwords"),
	}).Run(ctx)
}

func (d *data) controlPassword() (string, error) { return d.keyring.Local(api.BuiltinControl) }

// awaitsPasswords returns builtin.Options.Awaiting for a manager that starts now.
func (m *manager) awaitsPasswords() func() bool {
	started := time.Now()
	return func() bool {
		c := m.watcher.Cluster()
		return !m.data.keyring.Received() && c != nil && len(c.Status.Passwords) > 0 && time.Since(started) < passwordsWait
	}
}

// channelRecorder tells the keyring which password the replication channel has stored.
type channelRecorder struct {
	agent.Server
	keyring *rotation.Keyring
}

func (c channelRecorder) Follow(ctx context.Context, source mysql.Source, known gtid.Set) error {
	err := c.Server.Follow(ctx, source, known)
	if err == nil {
		c.keyring.Followed(source.Password)
	}
	return err
}
