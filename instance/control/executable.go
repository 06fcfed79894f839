package control

import (
	"context"
	"io"
	"net/http"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// Executables takes the binary of an in-place upgrade.
type Executables interface {
	Accept(ctx context.Context, binary io.Reader) error
}

// maxExecutable is several times the size of a manager, in bytes.
const maxExecutable = 256 << 20

func (c *Control) executable(w http.ResponseWriter, r *http.Request) {
	// If this fails, the shorter deadlines of the Listener apply.
	out, deadline := http.NewResponseController(w), time.Now().Add(protocol.UploadTimeout)
	_, _ = out.SetReadDeadline(deadline), out.SetWriteDeadline(deadline)
	body := http.MaxBytesReader(w, r.Body, maxExecutable)
	if err := c.Executables.Accept(r.Context(), body); err != nil {
		_, _ = io.Copy(io.Discard, body) // a client that is still sending would see a reset instead of the reason
		problem(w, http.StatusConflict, err.Error())
		return
	}
	answer(w, http.StatusOK, struct{}{})
}
