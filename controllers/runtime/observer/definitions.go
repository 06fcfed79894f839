package observer

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/internal/rehearsal"
	"cnmsql.co/operator/internal/rehearsal/launch"
)

// ReadDefinitions has an instance read its definitions, which opens all of its tables, and reports its progress.
func (o *Observer) ReadDefinitions(
	ctx context.Context, cluster types.NamespacedName, instance string, report func(rehearsal.Progress),
) (rehearsal.Definitions, error) {
	w := o.watcher(cluster, instance)
	if w == nil {
		return rehearsal.Definitions{}, fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	queue.Yield(ctx)
	ctx, cancel := w.unlessFailed(ctx)
	defer cancel()
	return launch.Fetch(ctx, w.group.client.Load(), instance, report)
}
