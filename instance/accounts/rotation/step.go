package rotation

import "cnmsql.co/operator/internal/protocol"

// state is one account on a server, compared with the passwords of a request.
type state struct {
	// current: the request's current password is the account's main one. acceptsCurrent: it is its main or second one.
	current, acceptsCurrent bool
	acceptsPrevious         bool
	hasSecond               bool
}

// step is the next change of one account.
type step int

const (
	none step = iota
	// addCurrent makes the current password the main one, and keeps the main one as the second.
	addCurrent
	// addPrevious does the same with the previous password.
	addPrevious
	// discard drops the second password.
	discard
	// setBoth and setCurrent replace all passwords, unlogged.
	setBoth
	setCurrent
)

// loggedStep decides for the primary.
func loggedStep(p protocol.BuiltinAccount, s state, internal bool) step {
	switch {
	case !s.current:
		return addCurrent
	case p.Phase == protocol.PhaseDiscard && s.hasSecond:
		return discard
	case p.Phase == protocol.PhaseAdd && internal && !s.hasSecond && p.Previous != "" && p.Previous != p.Current:
		// A repair has set the new password here without the binary log. Going back and forth takes it to the replicas,
		// and admits those that still log in with the previous one.
		return addPrevious
	}
	return none
}

// localStep decides for an instance that changes an internal account itself.
func localStep(p protocol.BuiltinAccount, s state) step {
	both := p.Phase != protocol.PhaseDiscard && p.Previous != "" && p.Previous != p.Current
	switch {
	case both && (!s.acceptsCurrent || !s.acceptsPrevious):
		return setBoth
	case !both && (!s.acceptsCurrent || s.hasSecond):
		return setCurrent
	}
	return none
}
