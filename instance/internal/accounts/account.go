package accounts

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"cnmsql.co/operator/instance/flavor"
)

// maxConnections exempts the accounts from the server's max_user_connections.
const maxConnections = "100000"

// Account is an internal account as it should be.
type Account struct {
	User, Password string
	// Replication is false for the control account.
	Replication bool
	// Subject is the certificate subject that the replication account requires.
	Subject string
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
func (a Account) Create() []string {
	create := "CREATE USER " + a.name() + flavor.Identified(a.Password)
	if !a.control() {
		create += a.require()
	}
	return []string{create + " WITH MAX_USER_CONNECTIONS " + maxConnections + " PASSWORD EXPIRE NEVER", a.grant()}
}

// Drop returns the statement that drops the account, if it exists.
func (a Account) Drop() string { return "DROP USER IF EXISTS " + a.name() }

// restore returns statements that succeed whether the account exists or not, so they stop no replica. A new account is
// locked until it has its privileges: a session would keep the lack of them.
func (a Account) restore() []string {
	return []string{
		"CREATE USER IF NOT EXISTS " + a.name() + flavor.Identified(a.Password) + " ACCOUNT LOCK",
		a.grant(),
		"ALTER USER " + a.name() + flavor.Identified(a.Password) + a.require() +
			" WITH MAX_QUERIES_PER_HOUR 0 MAX_UPDATES_PER_HOUR 0 MAX_CONNECTIONS_PER_HOUR 0 MAX_USER_CONNECTIONS " + maxConnections +
			" PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY PASSWORD REQUIRE CURRENT OPTIONAL" +
			" FAILED_LOGIN_ATTEMPTS 0 PASSWORD_LOCK_TIME 0 ACCOUNT UNLOCK",
	}
}

func (a Account) require() string {
	if a.control() {
		return " REQUIRE NONE"
	}
	return " REQUIRE SUBJECT " + flavor.Quote(a.Subject)
}

func (a Account) grant() string {
	if a.control() {
		return "GRANT ALL ON *.* TO " + a.name() + " WITH GRANT OPTION"
	}
	// CONNECTION_ADMIN: replicas keep reading from a server that refuses clients or has no connection left.
	return "GRANT REPLICATION SLAVE, BACKUP_ADMIN, CONNECTION_ADMIN ON *.* TO " + a.name()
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
		return errors.New("is no UTF-8 text")
	case strings.ContainsAny(p, "\x00\r\n"):
		return errors.New("has a line break or a zero byte: look for a newline at the end of the Secret's value")
	}
	return nil
}
