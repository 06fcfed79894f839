package manager

import (
	"cmp"
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/accounts"
	"cnmsql.co/operator/instance/mysqld"
	"cnmsql.co/operator/instance/role"
)

// newAccountKeeper creates the part that checks and repairs the internal accounts.
func (m *manager) newAccountKeeper() *accounts.Keeper {
	return accounts.NewKeeper(accounts.Options{
		Server: m.server, Accounts: m.data.internalAccounts, Reaper: m.reaper, RunDir: m.Paths.Run,
		RootPassword: func() (string, error) { return m.data.secrets.value("root", api.SecretKeyPassword) },
		Running:      func() bool { return m.instance.Running() },
		Primary: func() bool {
			r := m.reporter.Report()
			return r.Role.Name == role.Primary && r.MySQL.Writable()
		},
		Restart: func(within time.Duration) { m.supervisor.Restart(within) },
		Changed: func() { m.reporter.Wake() },
		Log:     m.log.WithName("accounts"),
	})
}

// prepare implements mysqld.SupervisorOptions.Prepare.
func (m *manager) prepare(ctx context.Context) (mysqld.Command, error) {
	command, err := m.configurer.prepare(ctx)
	if err == nil {
		err = m.checkVersion(ctx)
	}
	if err != nil {
		return command, err
	}
	if m.relayLog != nil {
		// An upgrade or an account repair runs a server, which would replace missing files with empty ones.
		if err := m.relayLog.RecordMissingFiles(); err != nil {
			return command, err
		}
	}
	if err := m.copies.upgrade(ctx, command); err != nil {
		return command, err
	}
	m.accounts.BeforeStart(ctx, command)
	options, err := m.recoveryOptions(ctx)
	command.Args = append(command.Args, options...)
	return command, cmp.Or(err, ctx.Err())
}

// internalAccounts reads only the mounted Secrets, so a repair works while the API server is down.
func (d *data) internalAccounts() (control, replication accounts.Account, err error) {
	control = accounts.Account{User: api.AccountControl}
	replication = accounts.Account{Replication: true, Subject: "/CN=" + api.SubjectReplication}
	if control.Password, err = d.secrets.value("control", api.SecretKeyPassword); err == nil {
		replication.User, replication.Password, err = d.account("replication")
	}
	return control, replication, err
}
