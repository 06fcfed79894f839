package credentials

import (
	"net/url"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func TestGeneratedSecretsCarryTheirAddress(t *testing.T) {
	const uri = "mysql://app:p%40ss@c1-rw.shop.svc:3306/app"
	const jdbc = "jdbc:mysql://127.0.0.1:3306/app?user=app&password="
	address := map[string]string{
		"host": "c1-rw.shop.svc", "port": "3306", "uri": uri, "proxy-uri": "mysql://app:p%40ss@127.0.0.1:3306/app", "proxy-jdbc-uri": jdbc + "p%40ss",
	}
	set := func(key, value string) func(*api.Cluster, *corev1.Secret) {
		return func(_ *api.Cluster, s *corev1.Secret) { s.Data[key] = []byte(value) }
	}
	for _, tc := range []struct {
		name  string
		given func(*api.Cluster, *corev1.Secret)
		want  map[string]string // nil: the Secret is not written
	}{
		{"one of an earlier release", func(*api.Cluster, *corev1.Secret) {}, address},
		{"a changed password", set("uri", "mysql://app:before@c1-rw.shop.svc:3306/app"), address},
		{"the user's own uri", set("uri", "jdbc:mysql://proxy/app"), map[string]string{"host": "c1-rw.shop.svc", "uri": "jdbc:mysql://proxy/app"}},
		{"a changed password in the sidecar's URI", set("proxy-uri", "mysql://app:before@127.0.0.1:3306/app"), address},
		{"a changed password in the JDBC URI", set("proxy-jdbc-uri", jdbc+"before"), address},
		{"the user's own JDBC options", set("proxy-jdbc-uri", jdbc+"x&a=b"), map[string]string{"proxy-jdbc-uri": jdbc + "x&a=b"}},
		{"a retained one", func(c *api.Cluster, s *corev1.Secret) {
			c.Spec.VolumeRetention = "retain"
			objects.SetRetention(c, s)
		}, address},
		{"an unusable password", set("password", "p\n"), nil},
		{"an immutable one", func(_ *api.Cluster, s *corev1.Secret) { s.Immutable = new(true) }, nil},
		{"the user's, under the generated name", func(_ *api.Cluster, s *corev1.Secret) { s.OwnerReferences = nil }, nil},
		{"the user's, named in the spec", func(c *api.Cluster, _ *corev1.Secret) {
			c.Spec.Bootstrap.InitDB.Secret = &corev1.LocalObjectReference{Name: "c1-app"}
		}, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			g, c, s := NewWithT(t), aCluster(), stored("c1-app", map[string]string{"username": "app", "password": "p@ss"})
			c.Status.CurrentPrimary = "c1-1"
			objects.SetRetention(c, s)
			tc.given(c, s)
			b := newBench(t, c, s)
			b.reconcile(t)
			if tc.want != nil {
				g.Expect(b.data(t, "c1-app")).To(HaveKeyWithValue("password", "p@ss"))
				b.Taken()
				b.reconcile(t)
			}
			g.Expect(b.Taken()).NotTo(ContainElement(ContainSubstring("c1-app")))
			for key, value := range tc.want {
				g.Expect(b.data(t, "c1-app")).To(HaveKeyWithValue(key, value))
			}
		})
	}
}

func TestTheJDBCURIOfMariaDBHasNoEscapes(t *testing.T) {
	c := aCluster()
	c.Spec.Flavor = api.FlavorMariaDB
	for password, query := range map[string]string{"p@s%s=": "?user=app&password=p@s%s=", "a&b=c": ""} {
		uri := string(objects.AccountSecretData(c, "app", password, "shop")["proxy-jdbc-uri"])
		NewWithT(t).Expect(uri).To(Equal("jdbc:mariadb://127.0.0.1:3306/shop" + query))
	}
}

func FuzzTheURIKeepsItsParts(f *testing.F) {
	for _, text := range []string{"a#b", "a'b", `a"b`, `a\b`, "a;b", "a b", "a+b", "%p@/:?", "é", "$&,="} {
		f.Add(text, text, text)
	}
	f.Fuzz(func(t *testing.T, user, password, database string) {
		text := string(objects.AccountSecretData(aCluster(), user, password, database)[api.SecretKeyURI])
		u, err := url.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := u.User.Password()
		if u.User.Username() != user || got != password || u.Path != "/"+database || u.Host != "c1-rw.shop.svc:3306" || strings.ContainsAny(text, ` '"\$&;+#?`) {
			t.Errorf("%s does not have %q, %q and %q", text, user, password, database)
		}
	})
}

func TestOnlyUsablePasswordsAreOfferedForRotation(t *testing.T) {
	b := newBench(t, aCluster(),
		stored("c1-root", map[string]string{"password": `a#b'c"d\e;f %p@/:?é`}),
		stored("c1-app", map[string]string{"username": "app", "password": "p\n"}),
		stored("c1-replication", map[string]string{"username": "x", "password": strings.Repeat("p", 33)}))
	NewWithT(t).Expect(Logins(t.Context(), b.Server.Live, aCluster())).To(HaveExactElements(
		And(HaveField("Usable", true), HaveField("User", "root"), HaveField("Password", `a#b'c"d\e;f %p@/:?é`)),
		Equal(Login{Account: "app", Secret: "c1-app"}),
		Equal(Login{Account: "replication", Secret: "c1-replication"}),
		Equal(Login{Account: "control", Secret: "c1-control", Pending: true})))
}

func TestADatabaseNameAddsNoOptionToTheJDBCURIOfMariaDB(t *testing.T) {
	const server, login = "jdbc:mariadb://127.0.0.1:3306/", "?user=app&password=p"
	for database, want := range map[string]string{"app?connectTimeout=1234&x=": "", "a,address=(host=b)": "", "a&b=c": "a&b=c"} {
		c, s := aCluster(), stored("c1-app", map[string]string{"username": "app", "password": "p", "proxy-jdbc-uri": server + database + login})
		c.Spec.Flavor, c.Spec.Bootstrap.InitDB.Database, c.Spec.Bootstrap.InitDB.Owner = api.FlavorMariaDB, database, "app"
		objects.SetRetention(c, s)
		b := newBench(t, c, s)
		b.reconcile(t)
		NewWithT(t).Expect(b.data(t, "c1-app")).To(HaveKeyWithValue("proxy-jdbc-uri", server+want+login))
	}
}
