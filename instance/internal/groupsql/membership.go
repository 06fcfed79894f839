package groupsql

import (
	"context"
	"errors"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mysql"
)

// Bootstrap starts a new group with this server as its only member. The server must be OFFLINE. After an error the
// group may exist nevertheless.
func (s *Server) Bootstrap(ctx context.Context) error {
	if err := s.Login(ctx); err != nil {
		return err
	}
	err := s.run(ctx, mysql.DefaultTimeout, "bootstrapping the group", "SET GLOBAL group_replication_bootstrap_group = ON")
	if err == nil {
		err = s.run(ctx, mysql.StepTimeout, "bootstrapping the group", "START GROUP_REPLICATION")
	}
	return errors.Join(err, s.run(context.WithoutCancel(ctx), mysql.StepTimeout, "bootstrapping the group", "SET GLOBAL group_replication_bootstrap_group = OFF"))
}

// Join joins the group through the seeds, each "host:port". It first leaves if the server is in ERROR. It returns
// once the server is a member, usually still RECOVERING.
func (s *Server) Join(ctx context.Context, seeds []string) error {
	if err := s.Login(ctx); err != nil {
		return err
	}
	err := s.run(ctx, mysql.DefaultTimeout, "setting the seeds", "SET GLOBAL group_replication_bootstrap_group = OFF, GLOBAL group_replication_group_seeds = "+flavor.Quote(strings.Join(seeds, ",")))
	if err != nil {
		return err
	}
	return s.run(ctx, mysql.StepTimeout, "joining the group", "START GROUP_REPLICATION")
}

// Leave stops Group Replication, which leaves the server read-only. When it succeeds, no start or automatic rejoin is
// running. On a server that is OFFLINE it changes nothing.
func (s *Server) Leave(ctx context.Context) error {
	return s.run(ctx, mysql.StepTimeout, "leaving the group", "STOP GROUP_REPLICATION")
}

// ApplyBacklog applies what the group delivered to a server that is now OFFLINE. After it has succeeded, Executed is
// all that the server holds.
func (s *Server) ApplyBacklog(ctx context.Context) error {
	m, err := s.Read(ctx)
	if err != nil || m.Unapplied().IsEmpty() {
		return err
	}
	const what, thread = "applying the backlog", " REPLICA SQL_THREAD FOR CHANNEL '" + applierChannel + "'"
	if err := s.run(ctx, mysql.StepTimeout, what, "START"+thread); err != nil {
		return err
	}
	err = wait.PollUntilContextCancel(ctx, 50*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		m, err := s.Read(ctx)
		if err == nil && m.Group.ApplierErrno != 0 {
			err = errors.New(what + ": " + m.Group.ApplierError)
		}
		return m.Unapplied().IsEmpty(), err
	})
	return errors.Join(err, s.run(context.WithoutCancel(ctx), mysql.StepTimeout, what, "STOP"+thread))
}

// Login stores the current password for new connections to other members. Join and Bootstrap call it.
func (s *Server) Login(ctx context.Context) error {
	password, err := s.o.Password()
	if err != nil {
		return err
	}
	return s.run(ctx, mysql.DefaultTimeout, "storing the replication password",
		"CHANGE REPLICATION SOURCE TO SOURCE_USER = "+flavor.Quote(s.o.User)+", SOURCE_PASSWORD = "+flavor.Quote(password)+" FOR CHANNEL 'group_replication_recovery'")
}
