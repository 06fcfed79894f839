package grants

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
)

// Limits of the servers. All but maxPassword count characters.
const (
	maxUser       = 32
	maxIdentifier = 64
	maxComment    = 1024
	maxPassword   = 256
)

// maxHostBytes is not in hostPattern, where it would cost each process 200 KiB as it starts.
const maxHostBytes = 255

var (
	hostPattern = regexp.MustCompile(`^[A-Za-z0-9%_.:/-]+$`)
	optionName  = regexp.MustCompile(`^[A-Za-z0-9_]{0,64}$`)
)

// Host returns a host pattern as the server stores it. Empty means %.
func Host(host string) string { return strings.ToLower(cmp.Or(host, "%")) }

// AccountName returns name@host. It is equal for two declarations of one account.
func AccountName(name, host string) string { return name + "@" + Host(host) }

// CheckUser returns why a user name cannot be declared.
func CheckUser(name string) error {
	if err := checkName(name, maxUser); err != nil {
		return err
	}
	if strings.ContainsAny(name, "'\"`\\") {
		return errors.New("must not contain quotes, backticks or backslashes")
	}
	// A step-down would take the sessions of a ServerUsers account for the server's own threads, and spare them.
	if api.ReservedAccount(name) || name == "mariadb.sys" || slices.Contains(flavor.Default().Sessions.ServerUsers, name) {
		return errors.New("is reserved for the server or the operator: choose another name")
	}
	return nil
}

// CheckHost returns why a host pattern cannot be declared. Empty means %.
func CheckHost(host string) error {
	if host != "" && (len(host) > maxHostBytes || !hostPattern.MatchString(host)) {
		return errors.New("must be a host name, address or pattern of at most 255 letters, digits and % _ . : / -")
	}
	return nil
}

// CheckSchema returns why a schema cannot be declared.
func CheckSchema(name string) error {
	if IsSystemSchema(name) {
		return errors.New("is a schema of the server or the operator: choose another one")
	}
	return checkSchemaName(name)
}

func checkSchemaName(name string) error {
	if strings.ContainsAny(name, `%\`) {
		return errors.New("must not contain % or a backslash: only a grant on schema.* takes a pattern, and _ needs no escape")
	}
	return checkName(name, maxIdentifier)
}

func checkName(name string, longest int) error {
	switch {
	case name == "":
		return errors.New("must not be empty")
	case !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return unicode.IsControl(r) || r > 0xFFFF }):
		return errors.New("must not contain control characters, or characters beyond U+FFFF such as emoji")
	case utf8.RuneCountInString(name) > longest:
		return fmt.Errorf("must have at most %d characters", longest)
	case strings.TrimSpace(name) != name:
		return errors.New("must not begin or end with a space")
	case strings.HasPrefix(name, "#mysql50#"): // MariaDB would take the rest for a directory name
		return errors.New("must not begin with #mysql50#")
	}
	return nil
}

// CheckCharacterSet returns why text cannot name a character set or a collation. It may be empty.
func CheckCharacterSet(text string) error {
	if !optionName.MatchString(text) {
		return errors.New("must have at most 64 letters, digits and underscores")
	}
	return nil
}

// CheckPassword returns why a password is unusable.
func CheckPassword(password string) error {
	switch {
	case password == "":
		return errors.New("is empty")
	case !utf8.ValidString(password):
		return errors.New("is not valid UTF-8")
	case strings.ContainsAny(password, "\x00\r\n"):
		return errors.New("has a line break or a zero byte: look for a newline at the end of the Secret's value")
	case len(password) > maxPassword:
		return fmt.Errorf("has more than %d bytes", maxPassword)
	}
	return nil
}

// CheckComment returns why text cannot be an account's comment.
func CheckComment(text string) error {
	if !utf8.ValidString(text) || utf8.RuneCountInString(text) > maxComment {
		return fmt.Errorf("must be valid UTF-8 of at most %d characters", maxComment)
	}
	return nil
}

// IsSystemSchema reports whether a schema belongs to the server or the operator.
func IsSystemSchema(name string) bool { return reserved.Reserved(name) }
