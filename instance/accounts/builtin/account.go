package builtin

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Account is an internal account as it should be.
type Account struct {
	User, Password string
	// Replication is false for the control account.
	Replication bool
	// Subject is the certificate subject that the replication account requires.
	Subject string
	// Group: the members of a replication group connect to each other with this account.
	Group bool
	// Changing: the password is being rotated, or may be. A changed or a second password is then no damage.
	Changing bool
}

func (a Account) control() bool { return !a.Replication }

func (a Account) host() string {
	if a.control() {
		return "localhost"
	}
	return "%"
}

func (a Account) name() string { return flavor.Account(a.User, a.host()) }

// Create returns the statements that create the account.
func (a Account) Create(d *flavor.Dialect) []string { return d.Accounts.Create(a.internal()) }

// Drop returns the statement that drops the account, if it exists.
func (a Account) Drop(d *flavor.Dialect) string { return d.Accounts.Drop(a.name()) }

// restore returns statements that succeed whether the account exists or not, so they stop no replica.
func (a Account) restore(d *flavor.Dialect) []string { return d.Accounts.Restore(a.internal()) }

func (a Account) internal() flavor.InternalAccount {
	return flavor.InternalAccount{Name: a.name(), User: a.User, Password: a.Password, Replication: a.Replication, Subject: a.Subject, Group: a.Group}
}

// Validate returns an error that names the account if the server or replication cannot use its credentials.
func (a Account) Validate() error {
	if a.User == "" {
		return errors.New("an account has no name")
	}
	if err := CheckPassword(a.Password); err != nil {
		return fmt.Errorf("the password of %s %w", a.User, err)
	}
	if !a.control() && len(a.Password) > flavor.MaxReplicationPassword {
		return fmt.Errorf("the password of %s has more than the %d bytes that replication accepts", a.User, flavor.MaxReplicationPassword)
	}
	return nil
}

// CheckPassword returns why a password is unusable, as the predicate of a sentence.
func CheckPassword(p string) error {
	switch {
	case p == "":
		return errors.New("is empty")
	case !utf8.ValidString(p):
		return errors.New("is not valid UTF-8")
	case strings.ContainsAny(p, "\x00\r\n"):
		return errors.New("has a line break or a zero byte: look for a newline at the end of the Secret's value")
	}
	return nil
}
