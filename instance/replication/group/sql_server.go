package group

import (
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/instance/server/mysql"
)

// SQLOptions are what a member needs besides its my.cnf.
type SQLOptions struct {
	SQL *mysql.Server
	// User is the replication account, with which members connect to each other. Password returns its current password.
	User     string
	Password func() (string, error)
	// Instance names the member that reports this host and port. Default: the host's first label.
	Instance func(host string, port uint16) string
}

// SQL is one mysqld with the Group Replication plugin. It is safe for concurrent use.
type SQL struct {
	o SQLOptions
	// changing is held while Group Replication starts or stops.
	changing *semaphore.Weighted
	view     mysql.Cached[view]
	protocol mysql.Cached[string]

	consensus consensus
}

// NewSQL makes no connection.
func NewSQL(o SQLOptions) *SQL {
	if o.Instance == nil {
		o.Instance = func(host string, _ uint16) string {
			name, _, _ := strings.Cut(host, ".")
			return name
		}
	}
	return &SQL{o: o, changing: semaphore.NewWeighted(1)}
}

// run executes a statement. Without a deadline in ctx it waits at most for timeout.
func (s *SQL) run(ctx context.Context, timeout time.Duration, what, statement string) error {
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	if err := s.o.SQL.Execute(ctx, statement); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}
