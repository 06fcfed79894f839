package observer

import (
	"context"
	"fmt"
	"io"
	"net/http"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/internal/protocol"
)

// Upload streams a manager binary to an instance, and returns once the instance has checked it.
func (o *Observer) Upload(ctx context.Context, cluster types.NamespacedName, instance string, binary io.Reader) error {
	w := o.watcher(cluster, instance)
	if w == nil {
		return fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	ctx, cancel := context.WithTimeout(ctx, protocol.UploadTimeout)
	defer cancel()
	if o.o.BeforeWrite != nil {
		if err := o.o.BeforeWrite(ctx); err != nil {
			return err
		}
	}
	response, err := w.group.client.Load().Stream(ctx, instance, http.MethodPut, protocol.PathExecutable, binary)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
