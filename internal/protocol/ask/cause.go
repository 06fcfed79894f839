package ask

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"
)

// maxCause limits how many characters of an instance's message Cause quotes.
const maxCause = 200

// statusError is an error response.
type statusError struct {
	instance, status, words string
	code                    int
}

// Is makes the response to an unknown path match errors.ErrUnsupported.
func (e *statusError) Is(target error) bool {
	return target == errors.ErrUnsupported && e.code == http.StatusNotFound
}

func (e *statusError) Error() string { return e.instance + " returned " + e.answer() }

func (e *statusError) answer() string { return strings.TrimSuffix(e.status+": "+e.words, ": ") }

// errBadReport marks a response that is not a report from the queried Pod.
var errBadReport = errors.New("unusable report")

// Cause describes a failed request for a condition, without the addresses and times that differ between attempts. It
// returns "" for nil.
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
	// This is how crypto/tls reports an alert from the peer.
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
