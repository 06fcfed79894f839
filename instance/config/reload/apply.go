package reload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

const (
	// statementTimeout bounds one SET GLOBAL, which usually takes a millisecond.
	statementTimeout = 30 * time.Second
)

// errUnknownState means that the server may have neither the old nor the new settings.
var errUnknownState = errors.New("the server may have only a part of the change")

// Server is the running mysqld.
type Server interface {
	Settings(ctx context.Context) (mysql.Settings, error)
	Execute(ctx context.Context, statement string) error
}

// applier carries out plans.
type applier struct {
	server Server
	// guard runs a statement that changes variables. If it returns errUnsettled, it has sent nothing.
	guard func(ctx context.Context, run func() error) error
}

// apply sets the variables of a plan. After any error but errUnknownState, the server has its previous values. The error
// is an obstacles if the change needs a restart.
func (a applier) apply(ctx context.Context, p plan) error {
	if len(p.obstacles) > 0 {
		return p.obstacles
	}
	list := p.assignments()
	if len(list) == 0 {
		return nil
	}
	refusal := a.set(ctx, list)
	if errors.Is(refusal, errUnsettled) {
		return refusal
	}
	if refusal != nil && sqlconn.Errno(refusal) == 0 {
		return fmt.Errorf("%w: %w", errUnknownState, refusal) // the statement may still be running
	}
	now, err := a.server.Settings(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnknownState, err)
	}
	found := p.verify(now.Variables)
	if refusal == nil && len(found) == 0 {
		return nil
	}
	if err := a.undo(ctx, p, now.Variables); err != nil {
		return fmt.Errorf("%w: restoring the previous values: %w", errUnknownState, err)
	}
	if refusal != nil {
		return a.explain(ctx, p, sqlconn.Errno(refusal))
	}
	return found
}

func (a applier) set(ctx context.Context, list []assignment) error {
	return a.guard(ctx, func() error { return a.execute(ctx, list) })
}

func (a applier) execute(ctx context.Context, list []assignment) error {
	return a.run(ctx, statement(list))
}

func (a applier) run(ctx context.Context, statement string) error {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	return a.server.Execute(ctx, statement)
}

// undo restores what a statement has changed. A statement that fails while it assigns keeps its earlier assignments.
func (a applier) undo(ctx context.Context, p plan, now map[string]string) error {
	list := ordered(p.changed(now), now)
	if len(list) == 0 {
		return nil
	}
	if err := a.set(ctx, list); err != nil {
		return withoutValues(err)
	}
	restored, err := a.server.Settings(ctx)
	if err != nil {
		return err
	}
	if left := p.changed(restored.Variables); len(left) > 0 {
		return fmt.Errorf("%v still differ", slices.Sorted(maps.Keys(left)))
	}
	return nil
}

// revert undoes a plan that was applied a while ago. Variables that a user has set meanwhile stay.
func (a applier) revert(ctx context.Context, p plan) error {
	now, err := a.server.Settings(ctx)
	if err != nil {
		return err
	}
	p.running = maps.Clone(p.running)
	maps.DeleteFunc(p.running, func(name, _ string) bool { return p.wanted[name].variable == "" })
	return a.undo(ctx, p, now.Variables)
}

// invalid fails the server's check, so a statement that contains it changes nothing.
var invalid = assignment{variable: "max_connections", literal: "'not a number'"}

// explain finds the variables for which the server refused a statement, by trying each one before an invalid one.
func (a applier) explain(ctx context.Context, p plan, refusal uint16) obstacles {
	usual := sqlconn.Errno(a.execute(ctx, []assignment{invalid}))
	list, found := p.assignments(), obstacles{}
	for _, one := range list {
		switch n := sqlconn.Errno(a.execute(ctx, []assignment{one, invalid})); {
		case n == errno.WrongVariableScope && !mycnf.Mentions(p.before, one.variable) && !mycnf.Mentions(p.after, one.variable):
			found[one.variable] = "follows from a changed option and is read only at startup; set it to keep its value"
		case n == errno.WrongVariableScope:
			found[one.variable] = isStatic
		case n != usual && n != 0:
			found[one.variable] = fmt.Sprintf("was refused at run time with error %d", n)
		}
	}
	if len(found) == 0 {
		for _, one := range list {
			found[one.variable] = fmt.Sprintf("is part of a statement that failed with error %d", refusal)
		}
	}
	return found
}

// withoutValues drops the server's message, which may quote a secret value.
func withoutValues(err error) error {
	if n := sqlconn.Errno(err); n != 0 {
		return fmt.Errorf("error %d", n)
	}
	return err
}
