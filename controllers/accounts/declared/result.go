package declared

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// driftInterval is how often an applied subject is compared with the server. It also bounds the delay of retries.
	driftInterval = 5 * time.Minute
	firstRetry    = time.Second
	// longestTransientRetry bounds the delay while the primary is busy or unreachable.
	longestTransientRetry = 30 * time.Second
)

// result is the state of a subject, for its status.
type result struct {
	reason, message string
	// transient is set if the failure says nothing about whether the server matches the subject.
	transient bool
	// needsPassword is set if an account that was to be adopted needs a generated Secret after all. The next pass makes it.
	needsPassword bool
	// versions has the resourceVersion of the Secret of each account that was applied, by name@host. It is empty for a
	// dropped account. Accounts that are not listed keep their status.
	versions map[string]string
}

func failure(reason, format string, args ...any) *result {
	return &result{reason: reason, message: fmt.Sprintf(format, args...)}
}

func (r *result) applied() bool { return r != nil && r.reason == api.ReasonApplied }

// waiting reports whether the subject only waits for its Cluster or the next pass, which is not worth an event.
func (r *result) waiting() bool {
	return r.reason == api.ReasonNoPrimary || r.reason == api.ReasonHibernated || r.reason == api.ReasonAccountClusterNotFound ||
		r.reason == api.ReasonClusterReadOnly || r.needsPassword
}

// attempt is the last request for a subject.
type attempt struct {
	inputs     digest
	generation int64
	rivals     []protocol.Owner
	variables  map[string]string
	boot       string
	at         time.Time
	result     result
	// transient is that of the answer, even if result is an earlier success.
	transient bool
	// retry is the delay before the next attempt; 0 after a success.
	retry time.Duration
}

// holdsFor reports whether the same declaration would still get the same answer, apart from drift.
func (a attempt) holdsFor(request protocol.Declaration, variables map[string]string) bool {
	return a.generation == request.Generation && (variables == nil || maps.Equal(a.variables, variables)) &&
		(a.result.reason != api.ReasonUserConflict || slices.Equal(a.rivals, request.Rivals))
}

// next is when to send the same request to the same primary again; zero for never.
func (a attempt) next(drift bool) time.Time {
	switch {
	case a.retry > 0:
		return a.at.Add(a.retry)
	case drift:
		return a.at.Add(driftInterval)
	}
	return time.Time{}
}

// record returns the attempt that follows last when a step's request has this result.
func record(last attempt, st *step, got result, now time.Time) attempt {
	a := attempt{inputs: st.inputs, generation: st.request.Generation, rivals: st.request.Rivals, variables: st.variables, boot: st.boot, at: now, result: got}
	if got.applied() {
		return a
	}
	limit := driftInterval
	if a.transient = got.transient; got.transient {
		limit = longestTransientRetry
		if st.result.applied() {
			a.result = *st.result
		}
	}
	a.retry = firstRetry
	if last.inputs == a.inputs && last.generation == a.generation {
		a.retry = min(max(2*last.retry, firstRetry), limit)
	}
	return a
}

// interpret turns the primary's answer into a result, and lists what it changed. versions is as in result.
func interpret(st *step, answer protocol.DeclarationResult, versions map[string]string) (r result, changes []string) {
	if len(answer.Accounts) != len(st.request.Accounts) || (answer.Schema == nil) != (st.request.Schema == nil) {
		return *failure(api.ReasonServerRefused, "the primary's answer does not match the request: check the log of its instance manager"), nil
	}
	r = result{reason: api.ReasonApplied, versions: map[string]string{}}
	items := answer.Accounts
	if answer.Schema != nil {
		items = append([]protocol.ItemResult{*answer.Schema}, items...)
	}
	for n, item := range answer.Accounts {
		if item.Outcome == protocol.ItemApplied {
			name := grants.AccountName(st.request.Accounts[n].Name, st.request.Accounts[n].Host)
			if r.versions[name] = versions[name]; item.KeptPassword {
				r.versions[name] = ""
			}
		}
	}
	var problems []string
	for _, item := range items {
		if len(item.Changes) > 0 {
			changes = append(changes, item.Name+": "+strings.Join(item.Changes, ", "))
		}
		// A deleted object leaves the accounts that it does not own.
		if item.Outcome == protocol.ItemApplied && item.Unusable == "" || item.Outcome == protocol.ItemConflict && st.deleting() {
			continue
		}
		r.needsPassword = r.needsPassword || item.Outcome == protocol.ItemNeedsPassword
		if r.applied() || r.transient {
			r.reason, r.transient = reasonOf(item.Outcome), item.Outcome == protocol.ItemBusy
		}
		problems = append(problems, item.Name+": "+cmp.Or(item.Message, item.Unusable))
	}
	r.message = strings.Join(problems, "; ")
	return r, changes
}

func reasonOf(outcome protocol.ItemOutcome) string {
	switch outcome {
	case protocol.ItemApplied:
		return api.ReasonAccountUnusable
	case protocol.ItemConflict:
		return api.ReasonUserConflict
	case protocol.ItemNeedsPassword:
		return api.ReasonSecretMissing
	case protocol.ItemInvalid:
		return api.ReasonInvalid
	default:
		return api.ReasonServerRefused
	}
}
