package framework

import (
	"context"
	"errors"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ForceFailover kills the primary's mysqld until another instance is promoted, and returns that instance. One kill may
// not be enough: a server that restarts before the election has finished stays the primary.
func (e *Environment) ForceFailover(ctx context.Context, key client.ObjectKey, primary string, limit time.Duration) (string, error) {
	const attempt = 30 * time.Second
	for deadline := time.Now().Add(limit); ; {
		killErr := e.KillServer(ctx, client.ObjectKey{Namespace: key.Namespace, Name: primary})
		promoted, err := e.AwaitPrimary(ctx, key, primary, attempt)
		if err == nil {
			return promoted, nil
		}
		if ctx.Err() != nil || time.Now().After(deadline) {
			return "", errors.Join(killErr, err)
		}
	}
}
