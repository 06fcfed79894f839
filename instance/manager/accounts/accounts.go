// Package accounts is the subsystem of the server's accounts: it repairs the built-in ones, rotates their passwords,
// applies declared schemas and accounts, and fills the login cache.
package accounts

import (
	"cnmsql.co/operator/instance/accounts/builtin"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server      *dbserver.Subsystem
	Credentials *credentials.Store
	// Listen is the address that the manager listens on; empty for all.
	Listen string
}

// Subsystem keeps the accounts.
type Subsystem struct {
	Options
	Builtin  *builtin.Keeper
	Declared *declared.Applier

	declaredLogins declared.KnownLogins
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	s.Declared = s.newApplier()
	s.Builtin = s.newAccountKeeper()
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops:  []subsystem.Loop{s.Builtin.Run, s.Declared.Run, s.runRotation, s.runLoginCache},
		Report: func(o *report.Options) { o.Accounts, o.Passwords = s.Builtin.Report, s.Credentials.Keyring.Report },
		Routes: func(c *control.Control) {
			c.Passwords, c.CopyPasswords = s.Credentials.Keyring, s.Credentials.Keyring
			c.Accounts = &control.Accounts{Apply: s.apply, Refused: declared.ErrBusy}
		},
		Save: func(e *subsystem.Exec) error {
			e.State.Passwords = s.Credentials.Keyring.Handover()
			return nil
		},
		Resume: func(from *subsystem.State) error {
			s.Credentials.Keyring.Resume(from.Passwords)
			return nil
		},
	}
}
