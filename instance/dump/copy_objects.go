package dump

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// createObject creates an object as its original session did.
func (c *copier) createObject(ctx context.Context, o schema.Object) (err error) {
	var collation string
	if i := slices.IndexFunc(c.catalog.schemas, func(s schema.Database) bool { return s.Name == o.Schema }); i >= 0 {
		collation = c.catalog.schemas[i].Collation
	}
	before, after := o.Definition(o.Create).Session(o.Schema, collation)
	run := func(text string) error { return schema.CreateProgram(ctx, c.target, before, []byte(text), after) }
	if o.Kind != schema.KindEvent {
		return run(o.Create)
	}
	if status := schema.EventStatus.Find(o.Create); c.once && status != nil && status[2] == "ENABLE" {
		return run(schema.RunnableEvent(o.Create, o.SQLMode))
	}
	for _, replica := range []string{"REPLICA", "SLAVE"} { // older series know only the second word
		create, ok := disableOnReplica(o.Create, replica)
		if !ok {
			return errors.New("its definition has no status")
		}
		if err = run(schema.RunnableEvent(create, o.SQLMode)); !sqlconn.HasErrno(err, errno.Syntax) {
			break
		}
	}
	return err
}

// disableOnReplica gives an event the status of a replicated one, unless it is disabled.
func disableOnReplica(create, replica string) (string, bool) {
	m := schema.EventStatus.Find(create)
	if m == nil || m[2] == "DISABLE" {
		return create, m != nil
	}
	return m[1] + "DISABLE ON " + replica + create[len(m[0]):], true
}

// createObjects creates all objects of the kinds that want accepts.
func (c *copier) createObjects(ctx context.Context, want func(schema.ObjectKind) bool) error {
	for _, o := range c.catalog.objects {
		if !want(o.Kind) {
			continue
		}
		if err := c.refuse(o.String(), c.createObject(ctx, o)); err != nil {
			return fmt.Errorf("creating %s: %w", o, err)
		}
	}
	return nil
}

// viewSteps creates the views. One that refers to something that is missing is invalid on the source too, or uses an
// object of the provider.
func (c *copier) viewSteps(ctx context.Context) []schema.Step {
	var steps []schema.Step
	for _, o := range c.catalog.objects {
		if o.Kind != schema.KindView {
			continue
		}
		steps = append(steps, schema.Step{
			Run: func() error {
				if err := c.createObject(ctx, o); err != nil {
					return fmt.Errorf("creating %s: %w", o, err)
				}
				return nil
			},
			Waits: session.Rejected,
			GiveUp: func(err error) error {
				if !sqlconn.HasErrno(err, errno.NoSuchTable, errno.UnknownColumn, errno.UnknownDatabase,
					errno.NoSuchRoutine, errno.InvalidView, errno.NoSuchDefiner, errno.TableDenied, errno.ColumnDenied, errno.RoutineDenied) {
					return c.refuseView(ctx, o, err)
				}
				c.skip(schema.Skipped{Kind: schema.SkippedView, Name: o.Name.String(), Reason: err.Error()})
				return nil
			},
		})
	}
	return steps
}
