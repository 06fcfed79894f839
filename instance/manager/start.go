package manager

import (
	"context"

	"cnmsql.co/operator/instance/manager/accounts"
	"cnmsql.co/operator/instance/manager/backup"
	"cnmsql.co/operator/instance/manager/configuration"
	"cnmsql.co/operator/instance/manager/controlapi"
	"cnmsql.co/operator/instance/manager/monitoring"
	"cnmsql.co/operator/instance/manager/replication"
	"cnmsql.co/operator/instance/server/mysqld"
)

// serverCallbacks implements dbserver.Callbacks.
type serverCallbacks struct {
	configuration *configuration.Subsystem
	replication   *replication.Subsystem
	backup        *backup.Subsystem
	accounts      *accounts.Subsystem
	control       *controlapi.Subsystem
	monitoring    *monitoring.Subsystem
}

func (s *serverCallbacks) PrepareStart(ctx context.Context) (mysqld.Command, error) {
	command, err := s.configuration.BeforeStart(ctx)
	if err != nil {
		return command, err
	}
	// An upgrade or an account repair runs a server, which would replace missing relay logs with empty ones and run crash
	// recovery. So replication comes first.
	options, err := s.replication.BeforeStart(ctx)
	if err != nil {
		return command, err
	}
	command.Args = append(command.Args, options...)
	if err := s.backup.Copies.Upgrade(ctx, command); err != nil {
		return command, err
	}
	s.accounts.Builtin.BeforeStart(ctx, command)
	return command, ctx.Err()
}

func (s *serverCallbacks) AwaitLogin(ctx context.Context) error {
	err := s.accounts.Builtin.AwaitLogin(ctx, func() {
		s.configuration.Answered()
		s.replication.Answered()
	})
	if err != nil {
		return err
	}
	return s.replication.AfterStart(ctx)
}

func (s *serverCallbacks) PinPeers() func() { return s.control.Resolver.PinPeers() }

func (s *serverCallbacks) BeforeStop(ctx context.Context) { s.monitoring.BeforeStop(ctx) }
