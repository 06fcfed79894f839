package explain

import (
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Problem returns why an instance's Pod or server does not start, with the remedy and a condition reason. Both are
// empty if nothing is known to be wrong.
func Problem(i *snapshot.Instance) (message, reason string) { return health.Problem(i) }
