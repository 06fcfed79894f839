package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/ask"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/tablecompare"
)

// silenceTimeout is how long a comparison may send no message.
const silenceTimeout = 60 * tablecompare.Period

var errSilent = fmt.Errorf("no response for %s", silenceTimeout)

// Verify lets the primary of a replica cluster compare its tables with the source's. It waits for as long as the instance
// reports progress. The comparison stops when ctx ends.
func Verify(ctx context.Context, dial Dialer, c pki.Identity, pod *corev1.Pod, progress func(tablecompare.Progress)) (tablecompare.Result, error) {
	client, err := ask.NewClient(c, func(ctx context.Context, instance string) (net.Conn, error) {
		return dial(ctx, pod.Namespace, instance, api.PortControl)
	})
	if err != nil {
		return tablecompare.Result{}, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(silenceTimeout, func() { cancel(errSilent) })
	defer silence.Stop()
	response, err := client.Do(ctx, pod.Name, http.MethodPost, tablecompare.Path, nil)
	if err != nil {
		return tablecompare.Result{}, err
	}
	defer func() { _ = response.Body.Close() }()
	for decoder := protocol.NewStreamDecoder(response.Body, 256<<20); ; silence.Reset(silenceTimeout) {
		var m tablecompare.Message
		switch err := decoder.Decode(&m); {
		case err != nil:
			return tablecompare.Result{}, fmt.Errorf("the connection to %s ended before the result: %w", pod.Name, err)
		case m.Error != "":
			return tablecompare.Result{}, errors.New(m.Error)
		case m.Result != nil:
			return *m.Result, nil
		case m.Progress != nil:
			progress(*m.Progress)
		}
	}
}
