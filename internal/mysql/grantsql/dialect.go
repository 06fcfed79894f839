package grantsql

import (
	"cmp"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Dialect is the table of one flavor. It is shared and must not be modified.
type Dialect struct {
	// Name is the product's name in messages.
	Name string
	// PartialRevokes: a global privilege can be revoked for one schema.
	PartialRevokes bool
	// Bypass is the privilege that lets an account write on a read-only server, if there is one. It is never granted.
	Bypass string
	// RevokesRolesByReset: only an administrator of a role may revoke it, but RevokeEverything removes it too.
	RevokesRolesByReset bool
	// Writer returns the local account that writes for the control account. It is nil if that writes itself.
	Writer func(controlUser string) string
	// Probe is a logged statement that changes nothing of a user's, and blocks no one while it waits for its semi-sync
	// acknowledgement. It may need the MarkTable.
	Probe string
	// Session prepares a session that changes accounts.
	Session []string

	// PrefixLengths: a host may be a network in CIDR notation. Otherwise it needs a netmask.
	PrefixLengths bool

	// ReadSettings returns one row: partial_revokes, lower_case_table_names and skip_name_resolve, as numbers.
	ReadSettings string
	// ReadAccount returns no row, or one for ParseAccount.
	ReadAccount  func(Name) string
	ParseAccount func(row []string) (Account, error)
	// ReadExpired returns a row if the account's password has expired.
	ReadExpired func(Name) string
	// ReadAgeing returns a row if default_password_lifetime is set and applies to the account.
	ReadAgeing func(Name) string
	// ReadSchemaGrants returns the user, the host, the schema and Mark.Owner of each grant on a schema with _ in its name.
	// It is empty without PartialRevokes.
	ReadSchemaGrants string
	// ReadDeadlines returns the user, the host and Mark.DiscardAt of each account that has one.
	ReadDeadlines string
	// ReadOwned returns the user and the host of each account with a Mark.Owner, and 1 if it is locked and Mark.Removed.
	ReadOwned string
	// Marks is nil if the account itself stores its Mark.
	Marks *MarkTable

	// Create creates a locked account.
	Create func(n Name, password string, a Annotation) []string
	// SetPassword replaces the current password. If retain is not nil, that password stays valid and retain is stored.
	SetPassword func(n Name, password string, current Credential, retain *Annotation) []string
	// DiscardOld leaves only the current password valid.
	DiscardOld func(n Name, current Credential) string
	Annotate   func(n Name, a Annotation) []string

	privileges map[string]Privilege
	aliases    map[string]string
	// dynamic: components register further global privileges.
	dynamic bool
}

// MarkTable stores the Annotation of each account. It is created when it is first needed.
type MarkTable struct {
	// Find returns a row if the table exists.
	Find   string
	Create []string
	// Read returns no row, or the text for ParseAnnotation.
	Read   func(Name) string
	Delete func(Name) string
}

// For returns the table of a flavor, or nil if the flavor is unknown. Empty means the default.
func For(f flavor.Flavor) *Dialect {
	return map[flavor.Flavor]*Dialect{flavor.MySQL: &mysql, flavor.MariaDB: &mariadb}[cmp.Or(f, flavor.MySQL)]
}

// Dialects returns the tables of all flavors, the default first.
func Dialects() []*Dialect { return []*Dialect{&mysql, &mariadb} }
