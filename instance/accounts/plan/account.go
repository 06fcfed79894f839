package plan

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// Have is an account as it was read.
type Have struct {
	// If the account does not exist, only its Annotation may be set: a MarkTable can outlast it.
	Exists bool
	grantsql.Account
	Shown grants.Shown
	// PasswordMatches: the current credential is the wanted password.
	PasswordMatches bool
	// Expired: the server demands a new password at login.
	Expired bool
}

// Step is one change.
type Step struct {
	// Change describes it, in the past tense and without a password.
	Change string
	SQL    []string
	// IfNoTable replaces SQL if that fails on a table that does not exist.
	IfNoTable []string
	// Long: it may take as long as the data is large.
	Long bool
}

func step(change string, sql ...string) []Step { return []Step{{Change: change, SQL: sql}} }

// Next returns the next steps for an account, or none if it matches. The error is a Refusal.
func (s Server) Next(want Want, have Have, now time.Time) ([]Step, error) {
	if want.Removed {
		return s.remove(want, have), nil
	}
	if want.Absent && have.Mark.Owner == loopbackOwner && want.Owner != loopbackOwner {
		return nil, nil
	}
	if have.Exists && !want.mayChange(have.Mark.Owner) {
		return nil, conflict(have.Mark.Owner, want)
	}
	if want.Absent {
		return s.drop(want, have), nil
	}
	if !have.Exists && want.Unmatchable != "" {
		return nil, invalid("host: %s", want.Unmatchable)
	}
	if want.Password == "" && !want.Keeps(have) {
		return nil, &Refusal{protocol.ItemNeedsPassword, "the account has no password to keep: waiting for a generated one"}
	}
	if !have.Exists {
		a := grantsql.Annotation{Comment: want.Comment, Mark: grantsql.Mark{Owner: want.Owner, Incomplete: true}}
		return step("created the account", s.Dialect.Create(want.Name, string(want.Password), a)...), nil
	}
	p := planner{Server: s, want: want, have: have, now: now, held: s.expand(have.Shown.Grants, "")}
	for _, phase := range []func() []Step{
		p.password, p.oldPassword, p.options, p.reset, p.grant, p.revokeColumns, p.revoke, p.restrict, p.unlock, p.annotate, p.revokeProxies,
	} {
		if steps := phase(); len(steps) > 0 {
			return steps, nil
		}
	}
	return nil, nil
}

// mayChange reports whether an existing account with this owner may be changed or dropped.
func (w Want) mayChange(owner string) bool {
	if owner == w.Owner || owner == loopbackOwner || w.Adopt {
		return true
	}
	kind, name, ofObject := strings.Cut(owner, "/")
	return w.Inherit && !w.Absent && ofObject && !slices.Contains(w.Rivals, protocol.Owner{Kind: kind, Name: name})
}

// Keeps reports whether an account keeps a password other than the wanted one. A managed role adopts without being
// told to, so it keeps only the password of an account that nothing has managed.
func (w Want) Keeps(have Have) bool {
	if !w.KeepPassword || !have.Exists || have.PasswordMatches {
		return false
	}
	owner := have.Mark.Owner
	annotated := w.Adopt && !strings.HasPrefix(w.Owner, protocol.OwnerCluster+"/")
	copyOfKept := w.Owner == loopbackOwner && w.Password == ""
	return have.Mark.KeptPassword || owner == "" || (annotated && owner != w.Owner) || copyOfKept
}

// remove returns the steps that lock an account of want's owner. The mark comes first, so that a declaration can always
// undo the lock.
func (s Server) remove(want Want, have Have) []Step {
	if !have.Exists || have.Mark.Owner != want.Owner || (have.Locked && have.Mark.Removed) {
		return nil
	}
	a := have.Annotation
	a.Mark.Removed, a.Mark.Incomplete = true, true
	return step("locked the account", append(s.Dialect.Annotate(want.Name, a), grantsql.Lock(want.Name))...)
}

func conflict(owner string, want Want) error {
	fact := "the account already exists, and no object manages it"
	if owner != "" {
		fact = fmt.Sprintf("the account belongs to %.300q", owner)
	}
	remedy := ": to take it over and replace its grants, set the annotation " + api.AnnotationAdopt + `: "true"`
	if !want.Absent && !want.KeepPassword {
		remedy += ". That also replaces its password, unless you remove passwordSecret first"
	}
	return &Refusal{protocol.ItemConflict, fact + remedy}
}

func (s Server) drop(want Want, have Have) []Step {
	var steps []Step
	if have.Exists {
		steps = step("dropped the account", grantsql.DropUser(want.Name))
	}
	if s.Dialect.Marks != nil && have.Annotation != (grantsql.Annotation{}) && (want.Adopt || have.Mark.Owner == want.Owner) {
		steps = append(steps, step("removed the account's record", s.Dialect.Marks.Delete(want.Name))...)
	}
	return steps
}

// planner has the phases for an account that exists and should.
type planner struct {
	Server
	want Want
	have Have
	now  time.Time
	// held are the account's grants, with ALL expanded.
	held grants.Set
}

// Deadline returns Mark.DiscardAt for a grace period that begins now. It is never early.
func Deadline(now time.Time, grace time.Duration) int64 { return now.Add(grace).Unix() + 1 }

// fingerprint has only 16 bits, so that it does not confirm a guessed password where the server's hash is unsalted.
func (p planner) fingerprint() string {
	sum := sha256.Sum256([]byte(p.want.Name.SQL() + p.have.Current.Hash))
	return fmt.Sprintf("%x", sum[:2])
}

// password gives no grace period to a password that was set by hand, or to that of a removed account.
func (p planner) password() []Step {
	if p.have.PasswordMatches || p.want.Keeps(p.have) {
		return nil
	}
	n, password, current := p.want.Name, string(p.want.Password), p.have.Current
	if was := p.have.Mark.Fingerprint; was != "" && was != p.fingerprint() {
		return step("restored the password", p.Dialect.SetPassword(n, password, current, nil)...)
	}
	var retain *grantsql.Annotation
	if p.want.Grace > 0 && !p.have.Mark.Removed {
		retain = &p.have.Annotation
		retain.Mark.DiscardAt = Deadline(p.now, p.want.Grace)
	}
	return step("set the password", p.Dialect.SetPassword(n, password, current, retain)...)
}

func (p planner) oldPassword() []Step {
	if len(p.have.Old) == 0 || p.want.Keeps(p.have) || p.want.Grace > 0 && p.have.Mark.DiscardAt > p.now.Unix() {
		return nil
	}
	return step("discarded the old password", p.Dialect.DiscardOld(p.want.Name, p.have.Current))
}

func (p planner) options() []Step {
	if p.want.Options == nil || *p.want.Options == p.have.Options {
		return nil
	}
	return step("set the limits and the TLS requirement", grantsql.SetOptions(p.want.Name, *p.want.Options))
}

func (p planner) unlock() []Step {
	if p.want.Lock && !p.have.Locked {
		return step("locked the account", grantsql.Lock(p.want.Name))
	}
	if p.want.Lock || !p.have.Locked || !p.have.Mark.Incomplete && !p.want.Unlock {
		return nil
	}
	return step("unlocked the account", grantsql.Unlock(p.want.Name))
}

// annotate also brings the deadline forward if the grace period was shortened.
func (p planner) annotate() []Step {
	a := grantsql.Annotation{Comment: p.want.Comment, Mark: grantsql.Mark{Owner: p.want.Owner, Fingerprint: p.fingerprint()}}
	if p.want.Keeps(p.have) {
		a.Mark.KeptPassword, a.Mark.Fingerprint = true, ""
	}
	if len(p.have.Old) > 0 {
		a.Mark.DiscardAt = min(p.have.Mark.DiscardAt, Deadline(p.now, p.want.Grace))
	}
	change := "updated the account's record"
	switch {
	case a == p.have.Annotation:
		return nil
	case a.Mark.Owner != p.have.Mark.Owner:
		change = "adopted the account"
	case a.Comment != p.have.Comment:
		change = "set the comment"
	}
	return step(change, p.Dialect.Annotate(p.want.Name, a)...)
}

// Discard returns the steps that end an account's grace period now, regardless of its owner.
func Discard(d *grantsql.Dialect, n grantsql.Name, have Have) []Step {
	var steps []Step
	if len(have.Old) > 0 {
		steps = step("discarded the old password", d.DiscardOld(n, have.Current))
	}
	if a := have.Annotation; a.Mark.DiscardAt != 0 {
		a.Mark.DiscardAt = 0
		steps = append(steps, step("updated the account's record", d.Annotate(n, a)...)...)
	}
	return steps
}
