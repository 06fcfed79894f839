package ask

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
)

// maxCause bounds what Cause repeats of an instance's own words, in characters.
const maxCause = 200

// statusError is an answer that is not a success.
type statusError struct{ instance, status, words string }

func (e *statusError) Error() string { return e.instance + " returned " + e.answer() }

func (e *statusError) answer() string { return strings.TrimSuffix(e.status+": "+e.words, ": ") }

// errBadReport marks an answer that is no report of the Pod that was asked.
var errBadReport = errors.New("unusable report")

// Cause says why a question to an instance failed, for a condition: without the addresses and times that differ from one attempt
// to the next. It is empty for nil.
func Cause(err error) string {
	if err == nil {
		return ""
	}
	if e, ok := errors.AsType[*statusError](err); ok {
		return fmt.Sprintf("its instance manager returns %.*s", maxCause, e.answer())
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "its certificate is not trusted, has expired, or belongs to another instance"
	}
	// So crypto/tls reports an alert of the other side.
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "remote error" {
		return "its instance manager refuses the TLS connection (" + e.Err.Error() + ")"
	}
	switch {
	case errors.Is(err, errBadReport):
		return "the response from its address is not a report of this Pod"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connections to its control port are refused"
	}
	return "its control port does not respond (node failure, NetworkPolicy, or a hung instance manager)"
}
