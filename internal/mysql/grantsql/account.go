package grantsql

import (
	"encoding/json"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Name identifies an account.
type Name struct{ User, Host string }

func (n Name) String() string { return n.User + "@" + n.Host }

// SQL returns the quoted name. A role without a host has none in it.
func (n Name) SQL() string {
	if n.Host == "" {
		return flavor.Quote(n.User)
	}
	return flavor.Account(n.User, n.Host)
}

func (n Name) where() string {
	return " WHERE User = " + flavor.Quote(n.User) + " AND Host = " + flavor.Quote(n.Host)
}

// Credential is a password as the server stores it.
type Credential struct{ Plugin, Hash string }

// Options are an account's TLS requirement and resource limits.
type Options struct {
	// Require is NONE, SSL or X509. In an account that was read, it is SPECIFIED for a cipher, issuer or subject.
	Require string
	// A limit of 0 means none.
	UserConnections, QueriesPerHour, UpdatesPerHour, ConnectionsPerHour int64
}

// Account is an account as it is in the server.
type Account struct {
	Current Credential
	// Old are the other credentials that log in.
	Old     []Credential
	Options Options
	Locked  bool
	Annotation
}

// Annotation is what is stored with an account and replicates with it. Its JSON form is stored data.
type Annotation struct {
	Comment string `json:"comment"`
	Mark    Mark   `json:"cnmsql"`
}

// Mark is the instance manager's record of an account. MySQL merges it into the stored one, so no field may be omitted.
type Mark struct {
	// Owner is the kind and name of the object that declares the account.
	Owner string `json:"owner"`
	// Incomplete: the instance manager locked the account, and it is unlocked once it has its grants.
	Incomplete bool `json:"incomplete"`
	// Removed: the account was locked because nothing declares it. Incomplete is set too, so a declaration unlocks it.
	Removed bool `json:"removed"`
	// KeptPassword: the account was adopted with its password, and no declaration has set one since.
	KeptPassword bool `json:"keptPassword"`
	// Fingerprint identifies the hash of the declared password, to tell a rotation from a change by hand.
	Fingerprint string `json:"fingerprint"`
	// DiscardAt is when the old password stops being valid, in Unix seconds. 0 means that there is no deadline.
	DiscardAt int64 `json:"discardAt"`
}

// ParseAnnotation accepts any text. What it cannot read is left empty.
func ParseAnnotation(text string) Annotation {
	var a Annotation
	_ = json.Unmarshal([]byte(text), &a) // it skips a field of the wrong type and reads the others
	return a
}

// quoted returns the annotation as a string literal.
func (a Annotation) quoted() string {
	text, _ := json.Marshal(a) //nolint:errchkjson // it has only strings, numbers and booleans
	return flavor.Quote(string(text))
}
