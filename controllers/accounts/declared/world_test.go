package declared

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/fakeapi"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

var (
	start      = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	clusterKey = types.NamespacedName{Namespace: "shop", Name: "c1"}
)

// server plays the primary's instance manager.
type server struct {
	mu       sync.Mutex
	report   *protocol.Report
	err      error
	schemas  map[string]bool
	accounts map[string]account
	requests int
	// unusable is reported for every account.
	unusable string
	// onRequest runs during each request.
	onRequest func()
}

type account struct {
	owner, password string
	locked, kept    bool
}

func newServer() *server {
	return &server{report: primaryReport(1), schemas: map[string]bool{}, accounts: map[string]account{}, onRequest: func() {}}
}

func primaryReport(generation int64) *protocol.Report {
	return &protocol.Report{MySQL: &protocol.MySQL{}, Role: protocol.Role{Generation: generation}, Protocol: protocol.Version}
}

func (s *server) Report(types.NamespacedName, string) (protocol.Report, time.Duration, bool) {
	if s.report == nil {
		return protocol.Report{}, 0, false
	}
	return *s.report, 0, true
}

func (s *server) Declare(_ context.Context, _ types.NamespacedName, _ string, d protocol.Declaration) (out protocol.DeclarationResult, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	s.onRequest()
	if s.err != nil {
		return out, s.err
	}
	if d.Generation != s.report.Role.Generation {
		return out, fmt.Errorf("not the primary of generation %d", d.Generation)
	}
	if d.Schema != nil {
		s.schemas[d.Schema.Name] = !d.Schema.Absent
		out.Schema = &protocol.ItemResult{Name: d.Schema.Name, Outcome: protocol.ItemApplied}
	}
	for _, a := range d.Accounts {
		item := protocol.ItemResult{Name: grants.AccountName(a.Name, a.Host), Outcome: protocol.ItemApplied}
		now, exists := s.accounts[item.Name]
		item.Unusable = s.unusable
		inherits := d.Inherit && !a.Absent && now.owner != "" && !slices.ContainsFunc(d.Rivals, func(o protocol.Owner) bool { return o.String() == now.owner })
		keeps := a.KeepPassword && exists && now.password != string(a.Password) && (now.owner == "" || now.kept)
		switch want := (account{owner: d.Owner.String(), password: string(a.Password)}); {
		case a.Removed && now.owner == want.owner:
			now.locked = true
			s.accounts[item.Name], item.Changes = now, []string{"locked the account"}
		case a.Removed:
		case exists && now.owner != want.owner && !d.Adopt && !inherits:
			item.Outcome, item.Message = protocol.ItemConflict, "belongs to another owner"
		case a.Absent:
			delete(s.accounts, item.Name)
			if exists {
				item.Changes = []string{"dropped the account"}
			}
		case keeps:
			s.accounts[item.Name], item.KeptPassword = account{owner: want.owner, password: now.password, kept: true}, true
		case a.Password == "":
			item.Outcome = protocol.ItemNeedsPassword
		case a.Password == "weak":
			item.Outcome, item.Message = protocol.ItemFailed, "error 1819"
		case now != want:
			s.accounts[item.Name], item.Changes = want, []string{"set the password"}
		}
		for name, other := range s.accounts {
			if host, ok := strings.CutPrefix(name, a.Name+"@"); ok && other.locked && a.Password != "" && grants.HostIncludes(a.Host, host) {
				item.FormerHosts = append(item.FormerHosts, host)
			}
		}
		for _, host := range slices.Concat(a.FormerHosts, item.FormerHosts) {
			s.accounts[grants.AccountName(a.Name, host)] = s.accounts[item.Name]
		}
		out.Accounts = append(out.Accounts, item)
	}
	return out, nil
}

func (s *server) password(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.accounts[name+"@%"].password
}

// world is a reconciler with an API server in memory and a primary.
type world struct {
	*testing.T
	fake *fakeapi.Server
	// api is the test's client. Its writes are not counted.
	api        client.Client
	reconciler *reconciler
	server     *server
	now        time.Time
	writes     int
	events     []string
}

func newCluster(namespace string) *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: clusterKey.Name, UID: "c1-uid", Generation: 1}}
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-1", 1
	return c
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{T: t, server: newServer(), now: start}
	w.fake = fakeapi.New(t, newCluster(clusterKey.Namespace))
	w.fake.Index(&api.Database{}, indexCluster, clusterNames)
	w.fake.Index(&api.DatabaseUser{}, indexCluster, clusterNames)
	w.api = w.fake.Live
	w.reconciler = &reconciler{client: w.fake, live: w.api, secrets: w.api, events: w, instances: w.server, now: func() time.Time { return w.now }}
	w.setPassword("pw", "first-secret")
	return w
}

// Eventf implements events.EventRecorder. An event is an API write too.
func (w *world) Eventf(_, _ runtime.Object, _, reason, _, note string, args ...any) {
	w.writes++
	w.events = append(w.events, reason+": "+fmt.Sprintf(note, args...))
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) pass() ctrl.Result {
	w.Helper()
	result, err := w.reconciler.Reconcile(w.Context(), ctrl.Request{NamespacedName: clusterKey})
	w.must(err)
	w.writes += len(w.fake.Taken())
	return result
}

// settle runs passes until one does nothing.
func (w *world) settle() {
	w.Helper()
	for range 10 {
		before := w.writes + w.server.requests
		if w.pass(); w.writes+w.server.requests == before {
			return
		}
	}
	w.Fatal("the reconciler does not come to rest")
}

// costs checks the requests to the primary and the API writes until the reconciler is at rest.
func (w *world) costs(what string, requests, writes int) {
	w.Helper()
	w.server.requests, w.writes = 0, 0
	if w.settle(); w.server.requests != requests || w.writes != writes {
		w.Errorf("%s: %d requests and %d API writes, want %d and %d", what, w.server.requests, w.writes, requests, writes)
	}
}

func passwordIn(secret string) *api.SecretKeySelector {
	return &api.SecretKeySelector{Name: secret, Key: "password"}
}

// create stores an object that is one second younger than the last.
func (w *world) create(name string, o client.Object) {
	w.Helper()
	w.now = w.now.Add(time.Second)
	o.SetNamespace(clusterKey.Namespace)
	o.SetName(name)
	o.SetUID(types.UID(fmt.Sprint(name, w.now.Unix())))
	o.SetGeneration(1)
	o.SetCreationTimestamp(metav1.NewTime(w.now))
	w.must(w.api.Create(w.Context(), o))
}

func (w *world) user(object, name string, policy api.DropPolicy) *api.DatabaseUser {
	w.Helper()
	u := &api.DatabaseUser{Spec: api.DatabaseUserSpec{Name: name, ReclaimPolicy: policy}}
	u.Spec.Cluster.Name, u.Spec.PasswordSecret = clusterKey.Name, passwordIn("pw")
	w.create(object, u)
	return u
}

func (w *world) database(object, name string, policy api.DropPolicy, users ...string) *api.Database {
	w.Helper()
	d := &api.Database{Spec: api.DatabaseSpec{Name: name, ReclaimPolicy: policy}}
	d.Spec.Cluster.Name = clusterKey.Name
	for _, u := range users {
		d.Spec.Users = append(d.Spec.Users, api.DatabaseAccount{Name: u, PasswordSecret: passwordIn("pw")})
	}
	w.create(object, d)
	return d
}

func (w *world) cluster() *api.Cluster {
	w.Helper()
	c := &api.Cluster{}
	w.must(w.api.Get(w.Context(), clusterKey, c))
	return c
}

// edit changes the spec of a stored object.
func (w *world) edit(o client.Object, change func()) {
	w.Helper()
	w.must(w.api.Get(w.Context(), client.ObjectKeyFromObject(o), o))
	change()
	o.SetGeneration(o.GetGeneration() + 1)
	w.must(w.api.Update(w.Context(), o))
}

func (w *world) setRoles(roles ...api.ManagedRole) {
	w.Helper()
	c := w.cluster()
	w.edit(c, func() { c.Spec.Managed = &api.ManagedConfiguration{Roles: &roles} })
}

func (w *world) setStatus(change func(*api.ClusterStatus)) {
	w.Helper()
	c := w.cluster()
	change(&c.Status)
	w.must(w.api.Status().Update(w.Context(), c))
}

func (w *world) secret(name string) *corev1.Secret {
	w.Helper()
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: clusterKey.Namespace, Name: name}}
	w.must(client.IgnoreNotFound(w.api.Get(w.Context(), client.ObjectKeyFromObject(s), s)))
	return s
}

func (w *world) setPassword(name, password string) {
	w.Helper()
	s := w.secret(name)
	if s.ResourceVersion == "" {
		s.Data = map[string][]byte{}
		w.must(w.api.Create(w.Context(), s))
	}
	s.Data = map[string][]byte{"password": []byte(password)}
	w.must(w.api.Update(w.Context(), s))
}

func (w *world) delete(o client.Object) {
	w.Helper()
	w.must(w.api.Delete(w.Context(), o))
}

// shows reloads an object and checks the reason of its condition and a part of its message.
func (w *world) shows(o client.Object, reason, message string) {
	w.Helper()
	w.must(w.api.Get(w.Context(), client.ObjectKeyFromObject(o), o))
	var s api.AppliedStatus
	switch o := o.(type) {
	case *api.Database:
		s = o.Status.AppliedStatus
	case *api.DatabaseUser:
		s = o.Status.AppliedStatus
	}
	c := meta.FindStatusCondition(s.Conditions, api.ConditionApplied)
	if c == nil || c.Reason != reason || !strings.Contains(s.Message, message) || *s.Applied != (reason == api.ReasonApplied) || s.ObservedGeneration != o.GetGeneration() {
		w.Errorf("%s has the status %+v, want %s with %q", o.GetName(), s, reason, message)
	}
}

// roleShows checks that a role is reconciled, or else a part of its problem.
func (w *world) roleShows(name, problem string) {
	w.Helper()
	s, state := w.cluster().Status.ManagedRolesStatus, api.RolesPending
	if problem == "" {
		state = api.RolesReconciled
	}
	if s == nil || !slices.Contains(s.ByStatus[state], name) || !strings.Contains(strings.Join(s.CannotReconcile[name], ""), problem) {
		w.Errorf("the roles have the status %+v, want %s to be %s with %q", s, name, state, problem)
	}
}

func (w *world) gone(o client.Object) {
	w.Helper()
	if err := w.api.Get(w.Context(), client.ObjectKeyFromObject(o), o); !apierrors.IsNotFound(err) {
		w.Errorf("%s still exists with the finalizers %v: %v", o.GetName(), o.GetFinalizers(), err)
	}
}

func (w *world) hasPassword(name, want string) {
	w.Helper()
	if got := w.server.password(name); got != want {
		w.Errorf("the account %s has the password %q, want %q", name, got, want)
	}
}

func (w *world) emitted(reason string) int {
	return len(slices.DeleteFunc(slices.Clone(w.events), func(e string) bool { return !strings.HasPrefix(e, reason+": ") }))
}
