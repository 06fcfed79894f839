package provision

import (
	"context"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// These are exported for the unit tests.
var (
	Decide     = decide
	LockVolume = lockVolume
	FirstEntry = firstEntry
	Wipe       = wipe
)

// Validate is validate.
func (a Accounts) Validate() error { return a.validate() }

// Statements is statements.
func (a Accounts) Statements() []string { return a.statements(flavor.Default()) }

// Statements is statements.
func (d Database) Statements(literal bool) []string { return d.statements(flavor.Default(), literal) }

// RetryStep is retryStep.
func (p Plan) RetryStep(ctx context.Context, step func() error) error {
	return (&provisioner{p: p}).retryStep(ctx, step)
}

var RunPostInitSQL = runPostInitSQL
