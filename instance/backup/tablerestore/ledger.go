package tablerestore

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// The ledger has one row for each restore that is running or has completed. plan is set before the tables are published,
// and result once everything after that is done. checkpoint shows how far a replica has come.
const (
	ledger       = protocol.RestoreLedger + ".ledger"
	createLedger = "CREATE TABLE IF NOT EXISTS " + ledger + " (id varchar(64) NOT NULL PRIMARY KEY, name varchar(320) NOT NULL," +
		" uid varchar(64) NOT NULL, started datetime NOT NULL, checkpoint bigint NOT NULL, plan longblob, result blob)" +
		" ENGINE=InnoDB CHARACTER SET ascii"
)

// entry is the state of a restore on one server.
type entry struct {
	// started is false if there is no row.
	started, published bool
	uid                string
	plan               *plan
	result             *protocol.RestoreResult
}

// loading and published are the names of the marker table before and after the RENAME TABLE that publishes.
func (r *restorer) loading() schema.Name {
	return schema.Name{Schema: protocol.RestoreLedger, Name: "loading_" + r.job.ID}
}

func (r *restorer) published() schema.Name {
	return schema.Name{Schema: protocol.RestoreLedger, Name: "published_" + r.job.ID}
}

func (r *restorer) ownRow() string { return " WHERE id = " + flavor.Quote(r.job.ID) }

func (p *primary) readLedger(ctx context.Context) (e entry, err error) {
	tables, err := p.tablesIn(ctx, protocol.RestoreLedger)
	if err != nil || !slices.Contains(tables, "ledger") {
		return e, err
	}
	rows, err := p.Rows(ctx, "SELECT uid, COALESCE(plan, 'null'), COALESCE(result, 'null') FROM "+ledger+p.ownRow())
	if err == nil && len(rows) > 0 {
		e.started, e.uid = true, rows[0][0]
		if err = json.Unmarshal([]byte(rows[0][1]), &e.plan); err == nil {
			err = json.Unmarshal([]byte(rows[0][2]), &e.result)
		}
	}
	if err != nil {
		return e, fmt.Errorf("reading %s: %w", ledger, err)
	}
	e.published = e.result != nil || slices.Contains(tables, p.published().Name)
	if e.published && e.result == nil && e.plan == nil {
		return e, fmt.Errorf("%s exists, but its row in %s was removed; check the restored tables, and drop it", p.published(), ledger)
	}
	return e, nil
}

// begin records the restore before anything else is created, so that nothing is left behind without a row.
func (p *primary) begin(ctx context.Context) error {
	return p.write(ctx, "CREATE DATABASE IF NOT EXISTS "+protocol.RestoreLedger, createLedger,
		fmt.Sprintf("INSERT INTO %s (id, name, uid, started, checkpoint) VALUES (%s, %s, %s, NOW(), 0)",
			ledger, flavor.Quote(p.job.ID), flavor.Quote(p.job.Name), flavor.Quote(p.job.UID)),
		"CREATE TABLE "+p.loading().String()+" (id int NOT NULL PRIMARY KEY) ENGINE=InnoDB")
}

// record sets a column of the row to a document, after other assignments.
func record[T plan | protocol.RestoreResult](ctx context.Context, p *primary, assignments string, document *T) error {
	statement, err := recording(p, assignments, document)
	if err != nil {
		return err
	}
	return p.patiently(ctx, "UPDATE "+ledger, func() error { return p.Exec(ctx, statement) })
}

// recording returns the statement of record.
func recording[T plan | protocol.RestoreResult](p *primary, assignments string, document *T) (string, error) {
	text, err := json.Marshal(document)
	if err != nil {
		return "", fmt.Errorf("encoding the row of %s: %w", ledger, err)
	}
	return fmt.Sprintf("UPDATE %s SET %s = x'%x'%s", ledger, assignments, text, p.ownRow()), nil
}

func (p *primary) tablesIn(ctx context.Context, database string) ([]string, error) {
	rows, err := p.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_SCHEMA = "+flavor.Quote(database))
	if err != nil {
		return nil, fmt.Errorf("listing the tables of %s: %w", flavor.Identifier(database), err)
	}
	var names []string
	for _, r := range rows {
		if r[0] == database {
			names = append(names, r[1])
		}
	}
	return names, nil
}

// discard removes all that an unpublished attempt has left. The row goes last. A destination that the attempt created
// stays: no statement drops a database only if it is empty, and a client may have just created a table in it.
func (p *primary) discard(ctx context.Context, e entry) error {
	if !e.started {
		return nil
	}
	for _, database := range p.job.Destinations() {
		rows, err := p.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_COMMENT FROM information_schema.TABLES WHERE TABLE_SCHEMA = "+flavor.Quote(database))
		if err != nil {
			return fmt.Errorf("listing the tables of %s: %w", flavor.Identifier(database), err)
		}
		for _, r := range rows {
			if mark := incomingPrefix(p.job.ID); strings.HasPrefix(r[1], mark) || r[2] == mark {
				err = p.write(ctx, "DROP TABLE "+schema.Name{Schema: r[0], Name: r[1]}.String())
			}
			if err != nil {
				return err
			}
		}
	}
	all, err := p.Databases(ctx)
	if err != nil {
		return err
	}
	for _, name := range all {
		if !strings.HasPrefix(name, p.job.ReplacedDatabase(0)) {
			continue
		}
		tables, err := p.tablesIn(ctx, name)
		if err == nil && len(tables) == 0 {
			err = p.write(ctx, "DROP DATABASE IF EXISTS "+flavor.Identifier(name))
		}
		if err != nil {
			return err
		}
	}
	if err := p.removeStaging(ctx); err != nil {
		return err
	}
	return p.write(ctx, "DELETE FROM "+ledger+p.ownRow())
}

// removeStaging drops the staging databases, and the marker table last.
func (p *primary) removeStaging(ctx context.Context) error {
	all, err := p.Databases(ctx)
	if err != nil {
		return err
	}
	var statements []string
	for _, name := range all {
		if strings.HasPrefix(name, p.job.StagingDatabase(0)) {
			statements = append(statements, "DROP DATABASE IF EXISTS "+flavor.Identifier(name))
		}
	}
	return p.write(ctx, append(statements, "DROP TABLE IF EXISTS "+p.loading().String()+", "+p.published().String())...)
}
