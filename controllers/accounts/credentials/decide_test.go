package credentials

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func aCluster() *api.Cluster {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1"}}
	c.Default()
	return c
}

func secret(username, password string) found {
	data := map[string][]byte{}
	for key, value := range map[string]string{api.SecretKeyUsername: username, api.SecretKeyPassword: password} {
		if value != "" {
			data[key] = []byte(value)
		}
	}
	return found{secret: &corev1.Secret{Data: data}}
}

// complete returns the valid Secrets of a Cluster: root, app, replication, control.
func complete() []found {
	return []found{secret("root", "p"), secret("app", "p"), secret(api.AccountReplication, "p"), secret(api.AccountControl, "p")}
}

func TestDecide(t *testing.T) {
	const root, app, replication, control = 0, 1, 2, 3
	for _, tc := range []struct {
		name   string
		given  func(*api.Cluster, []found)
		steps  []string // each a Secret and the action on it
		reason string
		says   []string
	}{
		{"all Secrets are complete", func(*api.Cluster, []found) {}, nil, api.ReasonReconciled, nil},
		{
			"values with a byte order mark", func(_ *api.Cluster, f []found) { f[root], f[app] = secret("", "\ufeffp"), secret("\ufeffapp", "p") },
			nil, api.ReasonSecretIncomplete, []string{"c1-root: the password begins with a byte order mark", "c1-app: the username begins with a byte order mark"},
		},
		{
			"such a password is in use", func(c *api.Cluster, f []found) {
				c.Status.EstablishedAt, f[root] = new(metav1.Now()), secret("", "\ufeffp")
			},
			nil, api.ReasonReconciled, nil,
		},
		{
			"a password in UTF-16", func(c *api.Cluster, f []found) {
				c.Status.EstablishedAt, f[root] = new(metav1.Now()), secret("", "\xff\xfep\x00")
			},
			nil, api.ReasonSecretIncomplete, []string{"UTF-16"},
		},
		{
			"a new Cluster", func(_ *api.Cluster, f []found) { clear(f) },
			[]string{"c1-root: create username password", "c1-app: create username password", "c1-replication: create username password", "c1-control: create username password"},
			api.ReasonReconciled, nil,
		},
		{
			"a new replica cluster gets no application password",
			func(c *api.Cluster, f []found) { c.Spec.Replica = &api.ReplicaConfiguration{Source: "old"}; clear(f) },
			[]string{"c1-root: create username password", "c1-replication: create username password", "c1-control: create username password"},
			api.ReasonReconciled, nil,
		},
		{
			"nor does the import of a server",
			func(c *api.Cluster, f []found) {
				c.Spec.Bootstrap.InitDB.Import, f[app] = &api.Import{BackupReference: api.BackupReference{Source: "old"}}, found{}
				c.Spec.ExternalClusters = []api.ExternalCluster{{Name: "old", ConnectionParameters: &api.ConnectionParameters{}}}
			},
			nil, api.ReasonReconciled, nil,
		},
		{
			"a promoted Cluster does not miss it",
			func(c *api.Cluster, f []found) {
				c.Status.CurrentPrimary, c.Status.Replica, f[app] = "c1-1", &api.ReplicaStatus{State: api.ReplicaPromoted}, found{}
			},
			nil, api.ReasonReconciled, nil,
		},
		{
			"a database whose name is not a valid owner",
			func(c *api.Cluster, f []found) { c.Spec.Bootstrap.InitDB.Database = "Root"; f[app] = found{} },
			nil, api.ReasonSecretIncomplete, []string{`"Root"`, "spec.bootstrap.initdb.owner"},
		},
		{
			"a Secret without a password", func(_ *api.Cluster, f []found) { f[replication] = secret("x", "") },
			[]string{"c1-replication: password"}, api.ReasonReconciled, nil,
		},
		{
			"a Secret without a user name", func(_ *api.Cluster, f []found) { f[replication] = secret("", "p") },
			[]string{"c1-replication: username"}, api.ReasonReconciled, nil,
		},
		{"root needs no user name", func(_ *api.Cluster, f []found) { f[root] = secret("", "p") }, nil, api.ReasonReconciled, nil},
		{
			"an incomplete Secret of another controller",
			func(_ *api.Cluster, f []found) { f[replication] = secret("x", ""); f[replication].foreign = true },
			nil, api.ReasonSecretIncomplete, []string{"c1-replication", "password"},
		},
		{
			"a deleted Secret of an established Cluster",
			func(c *api.Cluster, f []found) { c.Status.CurrentPrimary = "c1-1"; f[root] = found{} },
			nil, api.ReasonSecretMissing, []string{"c1-root", "create it", "that the servers know", "not generated"},
		},
		{
			"a deleted internal Secret",
			func(c *api.Cluster, f []found) { c.Status.CurrentPrimary = "c1-1"; f[control] = found{} },
			[]string{"c1-control: create username password"}, api.ReasonReconciled, nil,
		},
		{
			"an emptied password of an established Cluster",
			func(c *api.Cluster, f []found) { c.Status.CurrentPrimary = "c1-1"; f[root] = secret("root", "") },
			nil, api.ReasonSecretIncomplete, []string{"c1-root", "password", "ignored"},
		},
		{
			"a user's Secret that does not exist",
			func(c *api.Cluster, f []found) {
				c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "mine"}
				f[root] = found{}
			},
			nil, api.ReasonSecretMissing, []string{"Secret mine", "spec.rootPasswordSecret", `"password"`},
		},
		{
			"a user's Secret that lacks keys is not written",
			func(c *api.Cluster, f []found) {
				c.Spec.Bootstrap.InitDB.Secret = &corev1.LocalObjectReference{Name: "mine"}
				f[app] = secret("", "")
			},
			nil, api.ReasonSecretIncomplete, []string{"Secret mine", "username and password"},
		},
		{
			"one missing Secret does not block the others",
			func(c *api.Cluster, f []found) {
				clear(f)
				c.Spec.RootPasswordSecret = &corev1.LocalObjectReference{Name: "mine"}
			},
			[]string{"c1-app: create username password", "c1-replication: create username password", "c1-control: create username password"},
			api.ReasonSecretMissing, []string{"Secret mine"},
		},
		{
			"another owner than the Secret's user",
			func(c *api.Cluster, _ []found) { c.Spec.Bootstrap.InitDB.Owner = "shop" },
			nil, api.ReasonSecretIncomplete, []string{`"app"`, `"shop"`},
		},
		{"a trailing newline", func(_ *api.Cluster, f []found) { f[root] = secret("root", "p\n") }, nil, api.ReasonSecretIncomplete, []string{"newline"}},
		{
			"33 characters for replication", func(_ *api.Cluster, f []found) { f[replication] = secret("x", strings.Repeat("é", 33)) },
			nil, api.ReasonSecretIncomplete, []string{"66 bytes", "at most 32"},
		},
		{"32 bytes for replication", func(_ *api.Cluster, f []found) { f[replication] = secret("x", strings.Repeat("é", 16)) }, nil, api.ReasonReconciled, nil},
		{"34 bytes in 17 characters for replication", func(_ *api.Cluster, f []found) { f[replication] = secret("x", strings.Repeat("é", 17)) }, nil, api.ReasonSecretIncomplete, []string{"34 bytes", "at most 32"}},
		{"the server's own account for replication", func(_ *api.Cluster, f []found) { f[replication] = secret("mysql.sys", "p") }, nil, api.ReasonSecretIncomplete, []string{"c1-replication", "mysql.sys"}},
		{"an invalid user name for replication", func(_ *api.Cluster, f []found) { f[replication] = secret(strings.Repeat("x", 33), "p") }, nil, api.ReasonSecretIncomplete, []string{"c1-replication"}},
		{"a wrong user name for the manager", func(_ *api.Cluster, f []found) { f[control] = secret("root", "p") }, nil, api.ReasonSecretIncomplete, []string{"c1-control", `"root"`, `must be "cnmsql_control"`}},
		{"the server's own account for the application", func(_ *api.Cluster, f []found) { f[app] = secret("Root", "p") }, nil, api.ReasonSecretIncomplete, []string{"Root"}},
		{"special characters", func(_ *api.Cluster, f []found) { f[root] = secret("root", "a#b'c\"d\\e;f %p@/:?é") }, nil, api.ReasonReconciled, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, seen := aCluster(), complete()
			tc.given(c, seen)
			p := decide(c, seen)
			var steps []string
			for _, s := range p.steps {
				text := s.secret + ":"
				for word, is := range map[string]bool{" create": s.create, " username": s.needUsername, " password": s.needPassword} {
					if is {
						text += word
					}
				}
				steps = append(steps, sorted(text))
			}
			if !slices.Equal(steps, tc.steps) {
				t.Errorf("steps %q, want %q", steps, tc.steps)
			}
			got := p.condition(nil)
			if got.Reason != tc.reason || (got.Status == metav1.ConditionTrue) != (tc.reason == api.ReasonReconciled) {
				t.Errorf("condition %+v", got)
			}
			for _, part := range tc.says {
				if !strings.Contains(got.Message, part) {
					t.Errorf("the message lacks %q: %s", part, got.Message)
				}
			}
		})
	}
}

// sorted puts the words after the first into the order create, username, password.
func sorted(text string) string {
	words := strings.Fields(text)
	order := []string{"create", "username", "password"}
	slices.SortFunc(words[1:], func(a, b string) int { return slices.Index(order, a) - slices.Index(order, b) })
	return strings.Join(words, " ")
}

func TestUserNameOfTheApplicationIsTheOwner(t *testing.T) {
	for _, tc := range []struct{ owner, database, want string }{
		{"", "app", "app"}, {"", "orders", "orders"}, {"shop", "orders", "shop"},
	} {
		c := aCluster()
		c.Spec.Bootstrap.InitDB.Owner, c.Spec.Bootstrap.InitDB.Database = tc.owner, tc.database
		if got := accounts(c)[1].username; got != tc.want {
			t.Errorf("owner %q, database %q: %q, want %q", tc.owner, tc.database, got, tc.want)
		}
	}
}
