package tablerestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// addSequenceDefaults gives a staged table its defaults. They name each sequence as it will be called, because they do
// not follow a RENAME.
func (s *preparation) addSequenceDefaults(ctx context.Context, m move) error {
	for _, d := range m.table.Sequences {
		label := "the default of " + m.final.String() + "." + flavor.Identifier(d.Column)
		var used []move
		value := d.Expression(func(name schema.Name) schema.Name {
			if sequence, restored := s.bySource[name]; restored {
				used = append(used, sequence)
				return sequence.final
			}
			if m.final != m.table.Name {
				s.qualified = append(s.qualified, label)
			}
			return name
		})
		for _, sequence := range used {
			if err := s.holdName(ctx, sequence); err != nil {
				return err
			}
		}
		err := s.write(ctx, fmt.Sprintf("ALTER TABLE %s ALTER COLUMN %s SET DEFAULT %s", m.staged, flavor.Identifier(d.Column), value))
		switch {
		case err == nil:
		case !sqlconn.HasErrno(err, errno.NoSuchTable, errno.UnknownDatabase, errno.TableDenied):
			return err
		case m.final != m.table.Name && !m.replaces(): // No application writes to a new copy yet.
			s.lostDefaults = append(s.lostDefaults, label)
		default:
			return protocol.Failf(protocol.CauseTableNotFound, "%s needs a sequence that the Restore cannot use: %v; add the sequence to tables, or set into", label, err)
		}
	}
	return nil
}

// holdName puts a placeholder where a restored sequence will be, because a default can only name one that exists. The
// placeholder has run out, so a client gets no value from it. Its comment marks it for discard.
func (s *preparation) holdName(ctx context.Context, sequence move) error {
	if sequence.replaces() || slices.Contains(s.placeholders, sequence) {
		return nil
	}
	spare := s.spare(len(s.placeholders)).String()
	s.placeholders = append(s.placeholders, sequence)
	return s.write(ctx, "CREATE SEQUENCE "+spare+" MAXVALUE 2 NOCACHE ENGINE=InnoDB COMMENT "+flavor.Quote(incomingPrefix(s.layout.job.ID)),
		"DO SETVAL("+spare+", 2)", "RENAME TABLE "+spare+" TO "+sequence.final.String())
}

// spare is the name of the nth placeholder while it is not in use.
func (y *layout) spare(n int) schema.Name {
	return schema.Name{Schema: y.job.StagingDatabase(0), Name: fmt.Sprint(incomingPrefix(y.job.ID), n)}
}

// mustNotQueue reports whether the publishing could deadlock with an INSERT into a table whose default uses a sequence.
// MariaDB resolves that by restarting the INSERT, which then uses freed memory of the old table, and can crash the server.
func (y *layout) mustNotQueue() bool {
	inUse, numbered := len(y.placeholders), false
	for _, m := range y.leaving() {
		successorNumbered := m.table != nil && len(m.table.Sequences) > 0
		inUse, numbered = inUse+1, numbered || successorNumbered || slices.Contains(y.live.numbered, m.final)
	}
	return numbered && inUse > 1
}

// execWhenFree tries for a second to run a statement at a moment when all its locks are free. A NOWAIT clause would
// also apply on the replicas.
func (p *primary) execWhenFree(ctx context.Context, statement string) error {
	err := p.Exec(ctx, "SET SESSION lock_wait_timeout = 0", statement)
	for end := time.Now().Add(time.Second); sqlconn.HasErrno(err, errno.LockWaitTimeout) && time.Now().Before(end); {
		err = p.Exec(ctx, statement)
	}
	return cmp.Or(err, p.Exec(ctx, "SET SESSION lock_wait_timeout = 1"))
}
