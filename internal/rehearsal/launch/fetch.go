package launch

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

// maxMessage bounds the memory of the caller, and what the Secrets add to etcd.
const maxMessage = 16 << 20

var (
	// ErrTooLarge means that definitions exceed maxMessage.
	ErrTooLarge = errors.New("the distinct ones take more than 12 MiB when compressed")
	// ErrReading means that the instance has reported why it could not read its definitions.
	ErrReading = errors.New("its instance manager returns an error")
)

// Caller is a client of the control API.
type Caller interface {
	Do(ctx context.Context, instance, method, path string, body []byte) (*http.Response, error)
}

// Fetch has an instance read its definitions, for as long as that makes progress.
func Fetch(ctx context.Context, c Caller, instance string, report func(rehearsal.Progress)) (rehearsal.Definitions, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(rehearsal.StallTimeout, func() { cancel(rehearsal.ErrStalled) })
	defer stall.Stop()
	d, err := receive(ctx, c, instance, func(p rehearsal.Progress) {
		stall.Reset(rehearsal.StallTimeout)
		report(p)
	})
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return d, err
}

func receive(ctx context.Context, c Caller, instance string, report func(rehearsal.Progress)) (none rehearsal.Definitions, err error) {
	response, err := c.Do(ctx, instance, http.MethodGet, rehearsal.Path+"?"+rehearsal.QueryProgress, nil)
	if err != nil {
		return none, err
	}
	defer func() { _ = response.Body.Close() }()
	for stream := protocol.NewStreamDecoder(response.Body, maxMessage); ; {
		var m rehearsal.Message
		switch err := stream.Decode(&m); {
		case errors.Is(err, protocol.ErrMessageTooLarge):
			return none, ErrTooLarge
		case err != nil:
			return none, err
		case m.Error != "":
			return none, fmt.Errorf("%w: %.400s", ErrReading, m.Error)
		case m.Progress == nil:
			return m.Definitions, nil
		}
		report(*m.Progress)
	}
}
