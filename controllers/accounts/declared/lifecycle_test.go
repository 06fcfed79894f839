package declared

import (
	"net/url"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

// bobsKinds each return a function that declares the account bob.
var bobsKinds = map[string]func(*world) func(api.AccountOptions){
	"role": func(w *world) func(api.AccountOptions) {
		return func(o api.AccountOptions) { w.setRoles(api.ManagedRole{Name: "bob", AccountOptions: o}) }
	},
	"DatabaseUser": func(w *world) func(api.AccountOptions) {
		u := w.user("bob", "", "")
		return func(o api.AccountOptions) { w.edit(u, func() { u.Spec.AccountOptions = o }) }
	},
	"Database": func(w *world) func(api.AccountOptions) {
		d := w.database("shop", "", "", "bob")
		return func(o api.AccountOptions) {
			w.edit(d, func() { d.Spec.Users[0].Ensure, d.Spec.Users[0].PasswordSecret = o.Ensure, o.PasswordSecret })
		}
	},
}

// bobLogsIn checks that bob's Secret is complete and that its URI has the server's password, which it returns.
func (w *world) bobLogsIn() string {
	w.Helper()
	w.settle()
	s := w.secret("c1-bob")
	uri, err := url.Parse(string(s.Data[api.SecretKeyURI]))
	w.must(err)
	password, _ := uri.User.Password()
	w.hasPassword("bob", password)
	if len(s.Data) != 7 || password != w.passwordOf(s.Name) || !metav1.IsControlledBy(s, w.cluster()) {
		w.Errorf("the Secret has %q and the owners %v, want seven consistent keys and the Cluster", s.Data, s.OwnerReferences)
	}
	return password
}

func TestAGeneratedSecretWorksThroughItsWholeLife(t *testing.T) {
	for kind, prepare := range bobsKinds {
		t.Run(kind, func(t *testing.T) {
			w := newWorld(t)
			declare := prepare(w)
			declare(api.AccountOptions{})
			first := w.bobLogsIn()
			rotated := func(want string, passwords ...string) {
				t.Helper()
				s := w.secret("c1-bob")
				for _, password := range passwords {
					requests.BeginRotation(s, password)
				}
				w.must(w.api.Update(t.Context(), s))
				if got := w.bobLogsIn(); got != want {
					t.Errorf("rotating to %q left the password %q, want %q", passwords, got, want)
				}
			}
			rotated(first, "weak", "weak")
			rotated("second", "second")

			w.delete(w.secret("c1-bob"))
			w.settle()
			w.create("c1-bob", &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Labels: objects.Labels(w.cluster(), "")}})
			w.setPassword("c1-bob", "third")
			w.bobLogsIn()
			rotated("third", "weak")

			for _, own := range []*api.SecretKeySelector{nil, passwordIn("pw")} {
				former := w.bobLogsIn()
				declare(api.AccountOptions{Ensure: api.EnsureAbsent, PasswordSecret: own})
				w.settle()
				declare(api.AccountOptions{})
				if w.bobLogsIn() == former {
					t.Errorf("dropped with the passwordSecret %v, the account came back with its former password", own)
				}
			}
		})
	}
}

func TestDroppingAnAccountKeepsTheSecretsOfOthers(t *testing.T) {
	w := newWorld(t)
	for name, user := range map[string]string{"c1-app": "app", "c1-ca": ""} {
		w.create(name, &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Labels: objects.Labels(w.cluster(), "")}, Data: map[string][]byte{api.SecretKeyUsername: []byte(user)},
		})
	}
	w.generatedUser("bob", "")
	d := w.database("shop", "", "")
	w.edit(d, func() {
		for _, name := range []string{"app", "ca", "bob"} {
			d.Spec.Users = append(d.Spec.Users, api.DatabaseAccount{Name: name, Host: "10.%", PasswordSecret: passwordIn("pw")})
		}
	})
	w.settle()
	w.shows(d, api.ReasonApplied, "")
	w.edit(d, func() { d.Spec.Ensure = api.EnsureAbsent })
	w.settle()
	w.shows(d, api.ReasonApplied, "")
	for _, name := range []string{"c1-app", "c1-ca", "c1-bob", "pw"} {
		if w.secret(name).ResourceVersion == "" {
			t.Errorf("Secret %s was deleted", name)
		}
	}
}

func TestABusyServerOrALaterFailureUndoesNoRotation(t *testing.T) {
	s := &subject{passwords: []password{{SecretKeySelector: *passwordIn("pw")}}}
	for want, item := range map[bool]protocol.ItemResult{
		false: {Outcome: protocol.ItemBusy}, true: {Outcome: protocol.ItemFailed, Changes: []string{"set the password"}},
	} {
		if refusal, known := s.verdict("pw", []protocol.ItemResult{item}); refusal != nil || known != want {
			t.Errorf("%+v: got the refusal %v and known %t, want none and %t", item, refusal, known, want)
		}
	}
}
