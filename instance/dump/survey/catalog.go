package survey

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/tablecompare"
)

// catalog is one reading of the definitions and accounts.
type catalog struct {
	Options
	conn    *sql.Conn
	series  string
	hidden  map[tablecompare.Kind]string
	objects map[tablecompare.ObjectKey]*tablecompare.Object
	// databases are the user's. tables are by quoted name.
	databases []string
	tables    map[string]*table
	// details are queries about single objects. They run after the listings.
	details []detail
	// texts stores each repeated value once.
	texts map[string]string
}

// row is by column name in upper case. A column that is NULL, or that the server lacks, is absent.
type row map[string]string

// listing reads a view of information_schema.
type listing struct {
	view string
	// columns begins with that of the schema.
	columns   string
	condition string
	// system also lists the schema mysql, where providers and users add objects.
	system bool
	// optional is set if some servers lack the view.
	optional bool
	visit    func(*catalog, row)
}

func readCatalog(ctx context.Context, conn *sql.Conn, o Options) (*catalog, error) {
	c := &catalog{Options: o, conn: conn, objects: map[tablecompare.ObjectKey]*tablecompare.Object{}, tables: map[string]*table{}, texts: map[string]string{}}
	if err := c.readServer(ctx); err != nil {
		return nil, fmt.Errorf("reading the version and the account's privileges: %w", err)
	}
	for _, l := range slices.Concat(tableListings, programListings) {
		if err := c.list(ctx, l); err != nil {
			return nil, fmt.Errorf("reading information_schema.%s: %w", l.view, err)
		}
	}
	c.finishTables()
	if err := c.readDetails(ctx); err != nil {
		return nil, err
	}
	if err := c.readAccounts(ctx); err != nil {
		return nil, fmt.Errorf("reading the accounts: %w", err)
	}
	for _, object := range c.objects {
		slices.SortFunc(object.Properties, func(a, b tablecompare.Property) int { return cmp.Compare(a.Name, b.Name) })
	}
	c.texts, c.details = nil, nil
	return c, nil
}

// readServer finds the kinds that information_schema would silently omit.
func (c *catalog) readServer(ctx context.Context) error {
	if err := c.conn.QueryRowContext(ctx, "SELECT SUBSTRING_INDEX(VERSION(), '.', 2)").Scan(&c.series); err != nil {
		return err
	}
	c.hidden = map[tablecompare.Kind]string{tablecompare.KindView: "SHOW VIEW", tablecompare.KindTrigger: "TRIGGER", tablecompare.KindEvent: "EVENT"}
	if c.Dialect.IsMariaDB() { // it shows constraints only with another privilege than SELECT
		c.hidden[tablecompare.KindForeignKey], c.hidden[tablecompare.KindCheck] = "TRIGGER", "TRIGGER"
	}
	granted, err := sqlconn.Rows(ctx, c.conn, "SHOW GRANTS")
	for _, r := range granted {
		if grant := grants.ParseRow(r[0]); grant.IsGlobal() {
			for _, p := range grant.Privileges {
				maps.DeleteFunc(c.hidden, func(_ tablecompare.Kind, needed string) bool { return p.Name == needed || p.Name == "ALL PRIVILEGES" })
			}
		}
	}
	return err
}

func (c *catalog) list(ctx context.Context, l listing) error {
	present, err := sqlconn.Rows(ctx, c.conn, "SHOW COLUMNS FROM information_schema."+l.view)
	if l.optional && sqlconn.HasErrno(err, errno.UnknownTable) {
		return nil
	}
	if err != nil {
		return err
	}
	columns := slices.DeleteFunc(strings.Fields(l.columns), func(name string) bool {
		return !slices.ContainsFunc(present, func(r []string) bool { return strings.EqualFold(r[0], name) })
	})
	skipped := "'information_schema', 'performance_schema', 'sys', '#mysql50#lost+found'"
	if !l.system {
		skipped += ", 'mysql'"
	}
	query := fmt.Sprintf("SELECT `%s` FROM information_schema.%s WHERE CAST(%s AS BINARY) NOT IN (%s) AND %s",
		strings.Join(columns, "`, `"), l.view, columns[0], skipped, cmp.Or(l.condition, "TRUE"))
	return c.each(ctx, query, func(r row) { l.visit(c, r) })
}

// each reuses the row.
func (c *catalog) each(ctx context.Context, query string, visit func(row)) error {
	r := row{}
	return sqlconn.Stream(ctx, c.conn, query, func(columns []string, values []sql.RawBytes) error {
		clear(r)
		for i, v := range values {
			if v == nil {
				continue
			}
			text, known := c.texts[string(v)]
			if !known {
				text = string(v)
				c.texts[text] = text
			}
			r[strings.ToUpper(columns[i])] = text
		}
		visit(r)
		return nil
	})
}

// object returns the object with this name, which it adds if necessary.
func (c *catalog) object(kind tablecompare.Kind, name string) *tablecompare.Object {
	key := tablecompare.ObjectKey{Kind: kind, Name: name}
	if c.objects[key] == nil {
		c.objects[key] = &tablecompare.Object{ObjectKey: key}
	}
	return c.objects[key]
}

func (c *catalog) sortedTables() []*table {
	return slices.SortedFunc(maps.Values(c.tables), func(a, b *table) int { return cmp.Compare(a.Name, b.Name) })
}

// hasDictionary reports whether the server is MySQL 8.0 or later.
func (c *catalog) hasDictionary() bool { return !c.Dialect.IsMariaDB() && c.series != "5.7" }
