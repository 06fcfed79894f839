package accounts

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/builtin"
	"cnmsql.co/operator/instance/accounts/rotation"
	"cnmsql.co/operator/instance/role"
)

// passwordsWait is how long a new manager waits for the operator's passwords before it trusts the mounted ones for a
// repair. By then the kubelet has refreshed them.
const passwordsWait = 90 * time.Second

// newAccountKeeper creates the part that checks and repairs the internal accounts.
func (s *Subsystem) newAccountKeeper() *builtin.Keeper {
	return builtin.NewKeeper(builtin.Options{
		Server: s.Server.SQL, Accounts: s.internalAccounts, Reaper: s.Reaper, RunDir: s.Paths.Run, Awaiting: s.awaitsPasswords(),
		RootPassword: func() (string, error) { return s.Credentials.Keyring.Local(api.BuiltinRoot) },
		Running:      s.Server.Process.Running,
		Primary: func() bool {
			r := s.Reports.Report()
			return r.Role.Name == role.Primary && r.MySQL.Writable()
		},
		ReplicationPasswords: func() []string { return s.Credentials.Keyring.Candidates(api.BuiltinReplication) },

		Outside: s.outsideGroup(),
		Restart: func(within time.Duration) { s.Server.Supervisor.Restart(within) },
		Changed: s.Reports.Wake,
		Log:     s.Log.WithName("accounts"),
	})
}

// internalAccounts needs no API server: without a request of the operator, the passwords are the mounted ones.
func (s *Subsystem) internalAccounts() (control, replication builtin.Account, err error) {
	control = builtin.Account{User: api.AccountControl}
	replication = builtin.Account{Replication: true, Subject: "/CN=" + api.SubjectReplication, Group: s.Group}
	var errs [3]error
	control.Password, control.Changing, errs[0] = s.Credentials.Keyring.Wanted(api.BuiltinControl)
	replication.Password, replication.Changing, errs[1] = s.Credentials.Keyring.Wanted(api.BuiltinReplication)
	replication.User, errs[2] = s.Credentials.Mounted(api.BuiltinReplication, api.SecretKeyUsername)
	if c := s.Cluster(); !s.Credentials.Keyring.Received() && (c == nil || len(c.Status.Passwords) > 0) {
		control.Changing, replication.Changing = true, true // this manager may have started during a rotation
	}
	return control, replication, cmp.Or(errs[:]...)
}

// outsideGroup returns builtin.Options.Outside. Only the operator knows which password the members use.
func (s *Subsystem) outsideGroup() func() (string, bool) {
	if !s.Group {
		return nil
	}
	return func() (string, bool) {
		r := s.Reports.Report()
		password, err := s.Credentials.Keyring.Member()
		return password, err == nil && s.Credentials.Keyring.Received() && r.Group() != nil && !r.Group().Joined()
	}
}

// awaitsPasswords returns builtin.Options.Awaiting for a manager that starts now.
func (s *Subsystem) awaitsPasswords() func() bool {
	started := time.Now()
	return func() bool {
		c := s.Cluster()
		return !s.Credentials.Keyring.Received() && c != nil && len(c.Status.Passwords) > 0 && time.Since(started) < passwordsWait
	}
}

func (s *Subsystem) runRotation(ctx context.Context) error {
	return rotation.New(rotation.Options{
		Keyring: s.Credentials.Keyring, Server: s.Server.SQL, Accounts: s.Declared, State: s.Reports.Report,
		PublishDir: filepath.Join(s.Paths.Run, "passwords"), Changed: s.WakeAll, Log: s.Log.WithName("passwords"),
	}).Run(ctx)
}
