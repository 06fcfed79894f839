package protocol

// PathPasswords takes PUT of Passwords. The operator only.
const PathPasswords = "/v1/passwords"

// RotationPhase is the step that the change of a password has reached.
type RotationPhase string

// The phases, in their order.
const (
	// PhaseStable: no change is in progress, and the manager does not touch the account.
	PhaseStable RotationPhase = ""
	// PhaseAdd: the servers get the new password beside the previous one, which replicas still log in with.
	PhaseAdd RotationPhase = "add"
	// PhaseUse: the servers accept both passwords, and replicas log in with the new one.
	PhaseUse RotationPhase = "use"
	// PhaseDiscard: the servers accept only the new password.
	PhaseDiscard RotationPhase = "discard"
)

// Passwords is the desired state of the built-in accounts. Every instance gets it, and keeps it in memory only.
type Passwords struct {
	// Version identifies this request and reveals nothing about the passwords.
	Version string `json:"version"`
	// Primary is the only instance that may write to the binary log for this request, and only in this Generation.
	Primary    string `json:"primary,omitempty"`
	Generation int64  `json:"generation,omitempty"`
	// Accounts are keyed by root, app, control and replication.
	Accounts map[string]BuiltinAccount `json:"accounts"`
	// Superuser is whether root may log in over the network. It is present only while that is being changed.
	Superuser *bool `json:"superuser,omitempty"`
	// Reconnect is the one replica that may now restart its receiver to use the new replication password.
	Reconnect string `json:"reconnect,omitempty"`
	// CopyNeedsPassword is always set. Without it, a manager of protocol version 0 serves PathCopy without a password.
	CopyNeedsPassword bool `json:"copyNeedsPassword,omitempty"`
	// LocalRoot makes each instance change root itself, unlogged, on a flavor that allows it. A replica cluster then
	// never receives the change. It is never first set during a change.
	LocalRoot bool `json:"localRoot,omitempty"`
}

// BuiltinAccount is the desired state of one built-in account.
type BuiltinAccount struct {
	User string `json:"user"`
	// Hosts are the host parts of the accounts to change. Empty means every account with this user name.
	Hosts   []string `json:"hosts,omitempty"`
	Current string   `json:"current"`
	// Previous is empty in PhaseStable.
	Previous string        `json:"previous,omitempty"`
	Phase    RotationPhase `json:"phase,omitempty"`
}

// InUse returns the password that every server accepts in this phase.
func (p BuiltinAccount) InUse() string {
	if p.Phase == PhaseAdd {
		return p.Previous
	}
	return p.Current
}

// PasswordsReport is an instance's progress on the last Passwords request.
type PasswordsReport struct {
	// Version is that of the request.
	Version string `json:"version"`
	// Accounts has the accounts whose password is being changed. It is empty while the server cannot be read.
	Accounts map[string]PasswordReport `json:"accounts,omitempty"`
	// Checks has the state of root and app while their passwords are not being changed. Only a writable server is checked.
	Checks map[string]LoginCheck `json:"checks,omitempty"`
	// Superuser is whether root can log in over the network. It is read only while that is being changed.
	Superuser *bool `json:"superuser,omitempty"`
	// SuperuserError is why the primary could not change that.
	SuperuserError string `json:"superuserError,omitempty"`
}

// LoginCheck is how a built-in account compares with its password.
type LoginCheck struct {
	// Fault is empty if that password, and no other, logs in.
	Fault LoginFault `json:"fault,omitempty"`
	// Account is the account with the fault, quoted for SQL.
	Account string `json:"account,omitempty"`
}

// LoginFault is why an account does not log in with exactly its password.
type LoginFault string

// The faults.
const (
	LoginMissing        LoginFault = "missing"
	LoginLocked         LoginFault = "locked"
	LoginExpired        LoginFault = "expired"
	LoginOtherPassword  LoginFault = "otherPassword"
	LoginSecondPassword LoginFault = "secondPassword"
)

// PasswordReport is the state of one built-in account on one server.
type PasswordReport struct {
	// Accepted: the server accepts the current password. HasPrevious: it also accepts a second one.
	Accepted    bool `json:"accepted,omitempty"`
	HasPrevious bool `json:"hasPrevious,omitempty"`
	// InUse: this instance does not log in anywhere with the previous password.
	InUse bool `json:"inUse,omitempty"`
	// Pending: this instance has statements to run for the account.
	Pending bool `json:"pending,omitempty"`
	// Error is why the last of them failed.
	Error string `json:"error,omitempty"`
}
