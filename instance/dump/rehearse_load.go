package dump

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/dump/rows"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// SkippedReference is something that a copied routine or event may need.
const SkippedReference schema.SkippedKind = "reference"

// incompatible names what the target has refused so far.
func (c *copier) incompatible() error {
	if len(c.refused.reasons) == 0 {
		return nil
	}
	return fmt.Errorf("%w. %s Make the changes on the source, or use an image of the source's series", ErrIncompatible, c.refused.summary())
}

// rehearse tries what creating the definitions has not shown. The triggers must not see the rows, so it drops them again.
func (c *copier) rehearse(ctx context.Context) error {
	var working []schema.Object
	for _, o := range c.catalog.objects {
		var err error
		switch o.Kind {
		case schema.KindView:
			if err = openView(ctx, c.snapshot.control, o.Name); session.Rejected(err) {
				continue
			}
		case schema.KindTrigger:
			if err = c.createObject(ctx, o); err == nil {
				err = c.target.Exec(ctx, "DROP TRIGGER "+o.Name.String())
			}
		default:
		}
		if err := c.refuse(o.String(), err); err != nil {
			return fmt.Errorf("trying %s: %w", o, err)
		}
		working = append(working, o)
	}
	before, err := schema.LookUp(ctx, c.snapshot.control, working)
	if err != nil {
		return fmt.Errorf("source: %w", err)
	}
	var tables []schema.Name
	for _, t := range c.catalog.tables {
		tables = append(tables, t.Name)
	}
	err = c.tryCreated(ctx, tables, working, before)
	for _, f := range c.warned.list() {
		c.skip(schema.Skipped{Kind: SkippedReference, Name: "something used by " + someOf(f.Objects), Reason: f.Fact + "; " + f.Remedy})
	}
	return err
}

// refuseView is refuse, except that it skips a view which is invalid on the source too.
func (c *copier) refuseView(ctx context.Context, view schema.Object, err error) error {
	if session.Rejected(err) && session.Rejected(openView(ctx, c.snapshot.control, view.Name)) {
		c.skip(schema.Skipped{Kind: schema.SkippedView, Name: view.Name.String(), Reason: err.Error()})
		return nil
	}
	return c.refuse(view.String(), err)
}

func (m *importer) rehearseStored(ctx context.Context) error {
	var tables []schema.Name
	for _, t := range m.contents.Tables {
		tables = append(tables, schema.Name{Schema: t.Database, Name: t.Name})
	}
	err := m.tryCreated(ctx, tables, objectsOf(m.contents.Objects), m.contents.Lookups)
	if text := m.warned.summary(); text != "" {
		m.result.Warnings = append(m.result.Warnings, text)
	}
	return err
}

// tryCreated opens the tables and views on the target, and looks up what the objects refer to.
func (c *copier) tryCreated(ctx context.Context, tables []schema.Name, objects []schema.Object, before schema.Lookups) error {
	for _, name := range tables {
		if err := c.refuse("table "+name.String(), openTable(ctx, c.target, name)); err != nil {
			return fmt.Errorf("opening table %s: %w", name, err)
		}
	}
	for _, o := range objects {
		if o.Kind != schema.KindView {
			continue
		}
		// A view that was left out, and a definer that is missing or lacks grants, are reported where that happens.
		err := openView(ctx, c.target, o.Name)
		if sqlconn.HasErrno(err, errno.NoSuchTable, errno.NoSuchDefiner, errno.AccessDenied, errno.InvalidView, errno.TableDenied, errno.ColumnDenied, errno.RoutineDenied) {
			continue
		}
		if err := c.refuse(o.String(), err); err != nil {
			return fmt.Errorf("opening %s: %w", o, err)
		}
	}
	return c.compareLookups(ctx, c.target, objects, before)
}

func objectsOf(stored []StoredObject) (objects []schema.Object) {
	for _, o := range stored {
		objects = append(objects, schema.Object{
			Name: schema.Name{Schema: o.Database, Name: o.Name}, Kind: schema.ObjectKind(o.Kind), Definer: o.Definer, Create: string(o.Create),
			SQLMode: o.SQLMode, TimeZone: o.TimeZone, Client: o.Client, Collation: o.Collation, SchemaCollation: o.DatabaseCollation,
		})
	}
	return objects
}

func (c *copier) trySamples(ctx context.Context) error {
	if c.snapshot.control.Version == c.target.Version {
		return nil
	}
	var different []string
	for _, t := range c.catalog.tables {
		sample, err := rows.TakeSample(ctx, t, c.snapshot.control, c.dialect)
		if err != nil {
			return fmt.Errorf("reading the first rows of %s: %w", t, err)
		}
		if differs, err := sample.DiffersOn(ctx, c.target, t.Schema, t.Settings); err != nil {
			return fmt.Errorf("trying the first rows of %s: %w", t, err)
		} else if differs {
			different = append(different, t.String())
		}
	}
	if len(different) > 0 {
		return fmt.Errorf("%w: table %s %s; change the expression on the source, for example with ROUND", ErrUnsupported, someOf(different), rows.ComputedDifferently)
	}
	return nil
}

func (m *importer) tryStoredSamples(ctx context.Context) error {
	for _, t := range m.contents.Tables {
		if differs, err := t.Sample.DiffersOn(ctx, m.target, t.Database, schema.RowSettings{Zone: t.TimeZone, Modes: t.SQLModes}); err != nil {
			return fmt.Errorf("trying the first rows of %s: %w", t, err)
		} else if differs {
			m.refused.add("table "+t.String(), "it "+rows.ComputedDifferently, "change the expression, for example with ROUND")
		}
	}
	return nil
}
