package declared

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
)

// snapshot is everything that a decision depends on.
type snapshot struct {
	now         time.Time
	clusterName string
	// cluster is nil if it does not exist or is being deleted.
	cluster *api.Cluster
	// primary is the report of status.currentPrimary, or nil if there is no recent one.
	primary *protocol.Report
	// application is the name of the Cluster's application account, if it has one.
	application string
	// foldSchemas is set if the server ignores case in schema names.
	foldSchemas bool
	subjects    []*subject
	// declarers is derived from subjects.
	declarers map[string][]*subject
	// secrets has the subjects' Secrets that exist.
	secrets  map[string]secretState
	attempts map[id]attempt
	// rolesOnly is set if subjects lacks the Databases and DatabaseUsers.
	rolesOnly bool
	// listed is status.accounts, with the changes of this pass.
	listed    map[listing]api.AccountStatus
	lockAfter map[listing]time.Time
}

type secretState struct {
	version string
	// foreign is set if the Secret belongs to another Cluster or controller.
	foreign bool
}

// step is what to do about one subject, in the order of the fields.
type step struct {
	*subject
	// finalizer is whether the object should have it. A deleted object loses it once its drop has succeeded.
	finalizer bool
	// generate names the Secrets to create.
	generate []string
	// request is the declaration to send, without passwords, or nil. inputs identifies it.
	request *protocol.Declaration
	inputs  digest
	// variables are the primary's protocol.Settings.AccountVariables; nil if they are unknown.
	variables map[string]string
	// boot identifies the primary's manager. A new one needs the passwords again, for the login cache.
	boot string
	// result is what the status shows unless the request gives a newer one. Nil leaves the status as it is.
	result *result
	// due is when to decide again without an event; zero for never.
	due time.Time
	// sent is set once the request has been answered, or has failed.
	sent bool
	// heir is the Database for which a deleted Database's schema is kept.
	heir *subject
}

// decide returns a step for each subject. Changes come before drift checks and retries.
func decide(s *snapshot) []step {
	s.declarers = declarers(s.subjects)
	s.readListed()
	s.keepPasswords()
	duplicates := s.duplicates()
	s.followFormerHosts(duplicates)
	s.list(duplicates)
	steps := make([]step, 0, len(s.subjects))
	for _, sub := range s.subjects {
		steps = append(steps, s.step(sub, duplicates[sub.id]))
	}
	repeated := func(st step) int {
		if st.result != nil {
			return 1
		}
		return 0
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(repeated(a), repeated(b)) })
	return steps
}

func (s *snapshot) step(sub *subject, duplicate string) step {
	st := step{subject: sub}
	switch {
	case s.cluster == nil:
		st.result = failure(api.ReasonAccountClusterNotFound,
			"Cluster %s does not exist in this namespace or is being deleted: create it, or correct spec.cluster.name in a new object", s.clusterName)
	case sub.deleting() && !sub.dropOnDelete:
	case duplicate != "" && len(sub.invalid) == 0:
		st.result = failure(api.ReasonDuplicate, "%s", duplicate)
	case len(sub.invalid) > 0:
		st.finalizer = sub.finalized() && sub.dropOnDelete && !sub.deleting() && duplicate == ""
		st.result = failure(api.ReasonInvalid, "%s", sub.invalid.ToAggregate())
	case sub.kind == kindRole && sub.passwords[0].generated && s.secrets[sub.passwords[0].Name].foreign:
		st.result = failure(api.ReasonForeignObject,
			"Secret %s belongs to another Cluster or controller: set passwordSecret, or rename the role", sub.passwords[0].Name)
	default:
		if s.cannotKeep(sub) == nil {
			st.generate = s.secretsToGenerate(sub)
		}
		s.schedule(&st)
		st.finalizer = st.drops()
	}
	return st
}

// drops reports whether deleting a valid subject drops it. A schema has no owner, and may be older than its Database, so
// a Database must have been applied first.
func (st *step) drops() bool {
	return st.dropOnDelete && (st.declaration.Schema == nil || st.finalized() || st.result.applied())
}

// secretsToGenerate leaves out the Secret of an account that has been given a password, because a new one would lock
// out its clients. In a replica cluster, an object's accounts have the source's passwords, so a new one would not work.
func (s *snapshot) secretsToGenerate(sub *subject) []string {
	if sub.object != nil && (s.cluster.Spec.WantsReplica() || s.cluster.Status.ReadOnly()) {
		return nil
	}
	return slices.DeleteFunc(sub.generatedSecrets(), func(name string) bool {
		_, exists := s.secrets[name]
		return exists || s.inUse(sub, name)
	})
}

// inUse reports whether the status records a password that a new Secret of this name would replace.
func (s *snapshot) inUse(sub *subject, secret string) bool {
	for n, p := range sub.passwords {
		if sub.object != nil && p.Name == secret && sub.hadPassword(n) {
			return true
		}
	}
	if status := s.cluster.Status.ManagedRolesStatus; status != nil {
		for _, p := range status.PasswordStatus {
			if p.SecretName == secret {
				return true
			}
		}
	}
	return false
}

// heldRecheck is how often a deletion that waits for another finalizer is checked.
const heldRecheck = 10 * time.Second

// schedule decides whether to send a valid subject now.
func (s *snapshot) schedule(st *step) {
	request := st.declaration
	if st.deleting() {
		if held := objects.HoldingFinalizers("the object", st.object); held != "" {
			st.result, st.due = failure(api.ReasonForeignObject, "%s", held), s.now.Add(heldRecheck)
			return
		}
		if st.heir = s.heir(st.subject); st.heir != nil {
			request.Schema = nil
		}
		request.Accounts = s.unwanted(st.subject)
	}
	st.inputs = s.inputs(st.subject, request)
	last, sent := s.attempts[st.id]
	sent = sent && last.inputs == st.inputs
	switch {
	case sent:
		st.result = &last.result
	case st.stored.applied && maps.Equal(st.stored.versions, s.versions(st.subject)):
		st.result = &result{reason: api.ReasonApplied}
	}
	if st.deleting() && st.result.applied() {
		return
	}
	if wait := cmp.Or(s.unavailable(), s.cannotKeep(st.subject)); wait != nil {
		if !st.result.applied() {
			st.result = wait
		}
		return
	}
	if s.mayDropOthers(request) {
		st.result = failure(api.ReasonNoPrimary, "waiting for the primary of Cluster %s to report lower_case_table_names", s.clusterName)
		st.due = s.now.Add(firstRetry)
		return
	}
	request.Generation, request.Inherit, request.Rivals = s.cluster.Status.CurrentPrimaryGeneration, true, s.rivals(st.subject)
	if st.variables, st.boot = s.variables(), s.primary.Boot; sent && last.boot == st.boot && last.holdsFor(request, st.variables) {
		if st.due = last.next(st.drift); st.due.IsZero() || st.due.After(s.now) {
			return
		}
	}
	if grace := s.cluster.Spec.PasswordGracePeriod; grace != nil {
		request.GracePeriod = grace.Duration
	}
	st.request, st.due = &request, time.Time{}
}

// variables returns the primary's protocol.Settings.AccountVariables, or nil.
func (s *snapshot) variables() map[string]string {
	if s.primary == nil || s.primary.Settings == nil {
		return nil
	}
	return s.primary.Settings.AccountVariables
}

// unavailable returns why nothing can be sent, or nil.
func (s *snapshot) unavailable() *result {
	c, report := s.cluster, s.primary
	switch {
	case c.Hibernated():
		return failure(api.ReasonHibernated, "waiting until Cluster %s is woken from hibernation", c.Name)
	case c.Status.ReadOnly():
		return failure(api.ReasonClusterReadOnly, "Cluster %s is a read-only replica cluster, and gets its databases and accounts from its source: "+
			"waiting until it is promoted", c.Name)
	case report == nil || c.Status.PendingTransition() != nil || !report.MySQL.Writable() || report.Role.Generation != c.Status.CurrentPrimaryGeneration:
		return failure(api.ReasonNoPrimary, "waiting for a writable primary of Cluster %s", c.Name)
	}
	return nil
}

// managerOutdated reports whether the primary's manager is known to predate locking accounts and keeping passwords.
func (s *snapshot) managerOutdated() bool {
	return s.primary != nil && s.primary.Protocol < api.ProtocolSafeDefaults
}

func (s *snapshot) outdated() *result {
	return failure(api.ReasonManagerOutdated,
		"the primary %s runs an older instance manager: run kubectl cnmsql restart %s", s.cluster.Status.CurrentPrimary, s.cluster.Name)
}

// versions has the resourceVersion of each present account's Secret, by name@host. It is empty for a missing Secret.
func (s *snapshot) versions(sub *subject) map[string]string {
	out := map[string]string{}
	for n, ref := range sub.passwords {
		if ref.Name != "" {
			out[sub.account(n)] = s.secrets[ref.Name].version
		}
	}
	return out
}

type digest [sha256.Size]byte

// inputs covers everything whose change makes a subject's last result obsolete.
func (s *snapshot) inputs(sub *subject, request protocol.Declaration) digest {
	object := ""
	if sub.object != nil {
		object = fmt.Sprint(sub.object.GetUID(), "/", sub.object.GetGeneration())
	}
	raw, _ := json.Marshal([]any{s.cluster.UID, object, request, sub.passwords, s.versions(sub)}) // these types always encode
	return sha256.Sum256(raw)
}
