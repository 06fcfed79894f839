package source

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	mysql "github.com/go-sql-driver/mysql"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

var (
	// loginErrors: a wrong password or plugin, an expired password, or a locked account.
	loginErrors = []uint16{
		errno.AccessDenied, errno.PluginNotLoaded, errno.AccessDeniedNoPassword, errno.MustChangePassword,
		errno.PasswordExpired, errno.AccountLocked, errno.PasswordLock, errno.UserBlocked, errno.AccountLockedMariaDB,
	}
	// privilegeErrors: a privilege on a schema, a table, a column or the server is missing.
	privilegeErrors = []uint16{
		errno.DatabaseDenied, errno.TableDenied, errno.ColumnDenied, errno.PrivilegeNeeded,
	}
)

// Error is an error that consists of problems with their remedies. It has at least one.
type Error struct{ Problems []protocol.SourceProblem }

func (e *Error) Error() string {
	messages := make([]string, len(e.Problems))
	for i, p := range e.Problems {
		messages[i] = p.Message
	}
	return strings.Join(messages, " ")
}

func problem(reason protocol.SourceReason, format string, args ...any) protocol.SourceProblem {
	return protocol.SourceProblem{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// warn returns a finding that does not prevent the copy.
func warn(reason protocol.SourceReason, format string, args ...any) problems {
	return problems{{Reason: reason, Message: fmt.Sprintf(format, args...), Warning: true}}
}

// Blocking returns the problems that are not warnings.
func Blocking(list []protocol.SourceProblem) []protocol.SourceProblem {
	return slices.DeleteFunc(slices.Clone(list), func(p protocol.SourceProblem) bool { return p.Warning })
}

func failure(reason protocol.SourceReason, format string, args ...any) error {
	return &Error{[]protocol.SourceProblem{problem(reason, format, args...)}}
}

func denied(err error) bool { return sqlconn.HasErrno(err, privilegeErrors...) }

// Problem classifies an error of [Open], of [Read] or of a statement on the source, and adds the remedy.
func Problem(a protocol.SourceAccess, err error) protocol.SourceProblem {
	if e, ok := errors.AsType[*Error](err); ok && len(e.Problems) > 0 {
		return e.Problems[0]
	}
	at := address(a)
	if remedy := tlsRemedy(err); remedy != "" {
		return problem(api.ReasonSourceTLS, "TLS with the source %s failed: %v. %s", at, err, remedy)
	}
	switch n := sqlconn.Errno(err); {
	case n == errno.HostNotAllowed:
		return problem(api.ReasonSourceAccessDenied, "The source %s has no account for this client's address: %v. Create the account as %s.",
			at, err, flavor.Account(a.User, "%"))
	case n == errno.HostBlocked:
		return problem(api.ReasonSourceAccessDenied, "The source %s blocks this client: %v. Flush its host cache.", at, err)
	case slices.Contains(loginErrors, n):
		return problem(api.ReasonSourceAccessDenied, "The source %s rejects the user %s: %v. Check connectionParameters.user and the password's Secret. "+
			"If the account requires TLS or a client certificate, check sslMode, sslCert and sslKey.", at, flavor.Quote(a.User), err)
	case errors.Is(err, mysql.ErrUnknownPlugin), errors.Is(err, mysql.ErrCleartextPassword), errors.Is(err, mysql.ErrOldPassword):
		return problem(api.ReasonSourceAccessDenied, "The user %s has an unsupported authentication plugin on the source %s. "+
			"Use an account with the server's default plugin.", flavor.Quote(a.User), at)
	case denied(err):
		return problem(api.ReasonSourcePrivileges, "The user %s lacks a privilege on the source %s: %v. Run kubectl cnmsql replica check for the GRANT statement.",
			flavor.Quote(a.User), at, err)
	}
	return problem(api.ReasonSourceUnreachable, "The source %s is unreachable: %v. "+
		"Check connectionParameters.host and port, that the server runs, and that firewalls and NetworkPolicies allow the connection.", at, err)
}

// withoutCA is the remedy for a certificate that the server generated, which names no host and may have no CA file.
const withoutCA = " If the server generated its own certificate, set connectionParameters.sslMode to REQUIRED and remove sslRootCert. " +
	"That encrypts, but another host could impersonate the source and learn the password."

// tlsRemedy is empty unless err is a failure of TLS.
func tlsRemedy(err error) string {
	_, name := errors.AsType[x509.HostnameError](err)
	_, chain := errors.AsType[*tls.CertificateVerificationError](err)
	_, record := errors.AsType[tls.RecordHeaderError](err)
	op, _ := errors.AsType[*net.OpError](err)
	switch {
	case name:
		return "Set connectionParameters.host to a name in the source's certificate, or set sslMode to VERIFY_CA." + withoutCA
	case chain:
		return "Set sslRootCert to the CA that signed the source's certificate, and check that the certificate has not expired." + withoutCA
	case errors.Is(err, mysql.ErrNoTLS):
		return "Enable TLS on the source, or set connectionParameters.sslMode to DISABLED and remove sslRootCert. All data then travels unencrypted."
	case sqlconn.Errno(err) == errno.InsecureTransport:
		return "The source requires TLS: set connectionParameters.sslMode to VERIFY_IDENTITY, with sslRootCert." + withoutCA
	// An alert of the server, or the plain error with which MySQL 5.7 cuts a handshake short.
	case record, op != nil && op.Op == "remote error", errors.Is(err, io.ErrUnexpectedEOF):
		return "Check that the source supports TLS 1.2 or later (MySQL 5.7 may need an update to 5.7.28), and that it trusts the CA of sslCert."
	}
	return ""
}
