package tablerestore

import (
	"cmp"
	"context"
	"fmt"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// altered is the name of a marker table that exists while a database may have another collation than its own. Its
// comment is the database, and its collation the one to return to.
func (r *restorer) altered() schema.Name {
	return schema.Name{Schema: protocol.RestoreLedger, Name: "collation_" + r.job.ID}
}

// define is patiently for a statement that creates a stored program. The program's parameters and variables get the
// collation of its database, which therefore has the original one for that moment.
func (p *primary) define(ctx context.Context, what, database string, d schema.Definition, create func() error) error {
	return p.patiently(ctx, what, func() error {
		own, err := p.Collation(ctx, database)
		if err != nil {
			return err
		}
		if own == "" || d.DatabaseCollation == "" || d.DatabaseCollation == own {
			return create()
		}
		err = p.write(ctx, fmt.Sprintf("CREATE TABLE %s (id int NOT NULL PRIMARY KEY) ENGINE=InnoDB COLLATE %s COMMENT %s",
			p.altered(), flavor.Identifier(own), flavor.Quote(database)), schema.SetCollation(database, d.DatabaseCollation))
		if err == nil {
			err = create()
		}
		return cmp.Or(p.resetCollation(ctx), err)
	})
}

// resetCollation undoes what define did to a database, also in an earlier attempt.
func (p *primary) resetCollation(ctx context.Context) error {
	rows, err := p.Rows(ctx, "SELECT TABLE_COMMENT, TABLE_COLLATION, (SELECT DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA"+
		" WHERE CAST(SCHEMA_NAME AS BINARY) = CAST(TABLE_COMMENT AS BINARY)) FROM information_schema.TABLES WHERE "+p.altered().Condition())
	if err != nil || len(rows) == 0 {
		return err
	}
	if database, own, present := rows[0][0], rows[0][1], rows[0][2]; present != "" && present != own {
		if err := p.write(ctx, schema.SetCollation(database, own)); err != nil {
			return err
		}
	}
	return p.write(ctx, "DROP TABLE "+p.altered().String())
}
