package manager

import (
	"cmp"
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/accounts/builtin"
	"cnmsql.co/operator/instance/internal/replicacluster/follower"
	"cnmsql.co/operator/instance/mysqld"
	"cnmsql.co/operator/instance/role"
)

// newAccountKeeper creates the part that checks and repairs the internal accounts.
func (m *manager) newAccountKeeper() *builtin.Keeper {
	return builtin.NewKeeper(builtin.Options{
		Server: m.server, Accounts: m.data.internalAccounts, Reaper: m.reaper, RunDir: m.Paths.Run, Awaiting: m.awaitsPasswords(),
		RootPassword: func() (string, error) { return m.data.keyring.Local(api.BuiltinRoot) },
		Running:      func() bool { return m.instance.Running() },
		Primary: func() bool {
			r := m.reporter.Report()
			return r.Role.Name == role.Primary && r.MySQL.Writable()
		},
		ReplicationPasswords: func() []string { return m.data.keyring.Candidates(api.BuiltinReplication) },

		Outside: m.outsideGroup(),
		Restart: func(within time.Duration) { m.supervisor.Restart(within) },
		Changed: func() { m.reporter.Wake() },
		Log:     m.log.WithName("accounts"),
	})
}

// prepare implements mysqld.SupervisorOptions.Prepare.
func (m *manager) prepare(ctx context.Context) (mysqld.Command, error) {
	command, err := m.configurer.Prepare(ctx)
	if err == nil {
		err = m.checkVersion(ctx)
	}
	if err != nil {
		return command, err
	}
	if m.relayLog != nil {
		// An upgrade or an account repair runs a server, which would replace missing files with empty ones.
		if err := m.relayLog.CheckFiles(); err != nil {
			return command, err
		}
		layout := m.configurer.Layout()
		if err := follower.DiscardChannel(m.Dialect, layout.Data, layout.Binlog); err != nil {
			return command, err
		}
	}
	// They would also run crash recovery, so the tail of the binary log is settled first.
	options, err := m.recoveryOptions(ctx)
	if err != nil {
		return command, err
	}
	command.Args = append(command.Args, options...)
	if err := m.copies.upgrade(ctx, command); err != nil {
		return command, err
	}
	m.accounts.BeforeStart(ctx, command)
	return command, ctx.Err()
}

// internalAccounts needs no API server: without a request of the operator, the passwords are the mounted ones.
func (d *data) internalAccounts() (control, replication builtin.Account, err error) {
	control = builtin.Account{User: api.AccountControl}
	replication = builtin.Account{Replication: true, Subject: "/CN=" + api.SubjectReplication, Group: d.usesGroup()}
	var errs [3]error
	control.Password, control.Changing, errs[0] = d.keyring.Wanted(api.BuiltinControl)
	replication.Password, replication.Changing, errs[1] = d.keyring.Wanted(api.BuiltinReplication)
	replication.User, errs[2] = d.secrets.value(api.BuiltinReplication, api.SecretKeyUsername)
	if c := d.cluster(); !d.keyring.Received() && (c == nil || len(c.Status.Passwords) > 0) {
		control.Changing, replication.Changing = true, true // this manager may have started during a rotation
	}
	return control, replication, cmp.Or(errs[:]...)
}
