package validate

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const (
	ofC1     = "cluster: {name: c1}"
	password = "passwordSecret: {name: pw, key: password}"
	user     = ofC1 + ", " + password
)

func parse[T any](t *testing.T, name, spec string) *T {
	t.Helper()
	o := new(T)
	if err := yaml.UnmarshalStrict([]byte("{metadata: {name: "+name+"}, spec: {"+spec+"}}"), o); err != nil {
		t.Fatal(err)
	}
	return o
}

// expect checks that there is one error, at the path and with the text, or none if the path is empty.
func expect(t *testing.T, errs field.ErrorList, path, text string) {
	t.Helper()
	if path == "" && len(errs) == 0 {
		return
	}
	if len(errs) != 1 || errs[0].Field != path || !strings.Contains(errs[0].Error(), text) {
		t.Errorf("got %v, want one error at %q with %q", errs.ToAggregate(), path, text)
	}
}

func TestADatabaseUserIsValidatedWithFieldPaths(t *testing.T) {
	for _, tc := range []struct{ name, spec, cluster, path, text string }{
		{name: "valid", spec: user + `, grants: [{privileges: [SELECT], on: shop.*}]`},
		{name: "absent needs no password", spec: ofC1 + ", ensure: absent"},
		{name: "a generated password", spec: ofC1 + ", name: Read_Only"},
		{name: "no name for the generated Secret", spec: ofC1 + ", name: a$b", path: "spec.name", text: "set passwordSecret"},
		{name: "a Secret of the operator", spec: ofC1 + ", name: Control", path: "spec.name", text: "reserved"},
		{name: "no Cluster", spec: "cluster: {}, " + password, path: "spec.cluster.name"},
		{name: "bad Secret name", spec: ofC1 + ", passwordSecret: {name: a/b, key: k}", path: "spec.passwordSecret.name"},
		{name: "bad Secret key", spec: ofC1 + ", passwordSecret: {name: a, key: a b}", path: "spec.passwordSecret.key"},
		{name: "quote in the name", spec: user + `, name: "o'brien"`, path: "spec.name"},
		{name: "quote in the host", spec: user + `, host: "%' --"`, path: "spec.host"},
		{name: "root", spec: user + ", name: root", path: "spec.name"},
		{name: "internal account", spec: user + ", name: cnmsql_control", path: "spec.name"},
		{name: "quote in a privilege", spec: user + `, grants: [{privileges: [SELECT]}, {privileges: ["SELECT'"]}]`, path: "spec.grants[1].privileges"},
		{name: "quote in a target", spec: user + `, grants: [{privileges: [SELECT], on: "a'.*"}]`, path: "spec.grants[0].on"},
		{name: "administrative privilege", spec: user + `, grants: [{privileges: [SUPER]}]`, path: "spec.grants[0].privileges"},
		{name: "revokes on MySQL", spec: user + `, grants: [{privileges: [SELECT]}], revokes: [{privileges: [SELECT], on: hr.*}]`},
		{
			name: "revokes on MariaDB", spec: user + `, grants: [{privileges: [SELECT]}], revokes: [{privileges: [SELECT], on: hr.*}]`,
			cluster: "flavor: mariadb", path: "spec.revokes[0].on",
		},
		{name: "the application account", spec: user + ", name: app", path: "spec.name", text: "Secret c1-app"},
		{name: "the application's name at another host", spec: user + ", name: app, host: 10.0.0.1"},
		{name: "a named application account", spec: user + ", name: shop", cluster: "bootstrap: {initdb: {owner: shop}}", path: "spec.name"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			expect(t, DatabaseUser(parse[api.DatabaseUser](t, "u", tc.spec), parse[api.Cluster](t, "c1", tc.cluster)), tc.path, tc.text)
		})
	}
	expect(t, DatabaseUser(parse[api.DatabaseUser](t, strings.Repeat("u", 33), user), nil), "spec.name", "set spec.name")
}

func TestADatabaseIsValidatedWithFieldPaths(t *testing.T) {
	const a = "{name: a, " + password + "}"
	for _, tc := range []struct{ name, spec, path, text string }{
		{name: "valid", spec: "users: [{name: a, grants: [{privileges: [ALL]}], " + password + "}]"},
		{name: "the application's schema", spec: "name: app"},
		{name: "system schema", spec: "name: mysql, users: [" + a + "]", path: "spec.name"},
		{name: "heartbeat schema", spec: "name: heartbeat", path: "spec.name"},
		{name: "one generated password at two hosts", spec: "users: [" + a + ", {name: b}, {name: b, host: localhost}]"},
		{name: "one generated Secret for two users", spec: "users: [{name: a_b}, {name: a-b}]", path: "spec.users[1].name", text: "c1-a-b"},
		{name: "absent needs no passwords", spec: "ensure: absent, users: [{name: b}]"},
		{name: "an account twice", spec: "users: [" + a + `, {name: a, host: "%", ensure: absent}]`, path: "spec.users[1].name", text: "twice"},
		{name: "all privileges everywhere", spec: `users: [{name: a, grants: [{privileges: [ALL], on: "*.*"}], ` + password + "}]", path: "spec.users[0].grants[0].privileges"},
		{name: "the application account", spec: "users: [{name: app, " + password + "}]", path: "spec.users[0].name"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			expect(t, Database(parse[api.Database](t, "shop", ofC1+", "+tc.spec), parse[api.Cluster](t, "c1", "")), tc.path, tc.text)
		})
	}
}

func TestRolesAreValidatedWithFieldPaths(t *testing.T) {
	const name = "spec.managed.roles[0].name"
	for _, tc := range []struct{ name, roles, path, text string }{
		{name: "generated password", roles: "{name: reports, privileges: [{privileges: [SELECT]}]}"},
		{name: "administrative privileges", roles: "{name: dba, privileges: [{privileges: [FILE]}]}, {name: admin, superuser: true}"},
		{name: "one name at two hosts", roles: "{name: a}, {name: a, host: localhost}"},
		{name: "twice", roles: "{name: a}, {name: a}", path: "spec.managed.roles[1].name", text: "twice"},
		{name: "bad privilege", roles: `{name: a, privileges: [{privileges: ["SELECT;"]}]}`, path: "spec.managed.roles[0].privileges[0].privileges"},
		{name: "no Secret name", roles: "{name: read_only}", path: name, text: "set passwordSecret"},
		{name: "no Secret name, own Secret", roles: "{name: read_only, " + password + "}"},
		{name: "no Secret name, absent", roles: "{name: read_only, ensure: absent}"},
		{name: "the CA's Secret", roles: "{name: ca}", path: name, text: "reserved for the operator"},
		{name: "the replication Secret", roles: "{name: replication}", path: name, text: "c1-replication"},
		{name: "a certificate's Secret", roles: "{name: client-tls}", path: name, text: "reserved for the operator"},
		{name: "an instance's Secret", roles: "{name: 0-store}", path: name, text: "reserved for the operator"},
		{name: "the application account", roles: "{name: app, " + password + "}", path: name, text: "application account"},
		{name: "the application's Secret", roles: "{name: app, host: localhost}", path: name, text: "c1-app"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			expect(t, slices.Concat(Roles(parse[api.Cluster](t, "c1", "managed: {roles: ["+tc.roles+"]}"))...), tc.path, tc.text)
		})
	}
}

func TestTheApplicationAccountIsNamedByTheSpecOrByItsSecret(t *testing.T) {
	for spec, want := range map[string][2]string{
		"":                                      {"app", ""},
		"bootstrap: {initdb: {database: shop}}": {"shop", ""},
		"bootstrap: {initdb: {owner: o, secret: {name: s}}}":    {"o", ""},
		"bootstrap: {initdb: {secret: {name: s}}}":              {"", "s"},
		"bootstrap: {recovery: {source: a}}":                    {"", ""},
		"bootstrap: {recovery: {source: a, secret: {name: s}}}": {"", "s"},
	} {
		if name, secret := ApplicationAccount(parse[api.Cluster](t, "c1", spec)); [2]string{name, secret} != want {
			t.Errorf("%s: account %q, Secret %q; want %q", spec, name, secret, want)
		}
	}
}

// The key on is unquoted in the first grant, as users write it.
func TestEveryFieldOfADatabaseUserReachesItsDeclaration(t *testing.T) {
	u := parse[api.DatabaseUser](t, "u", user+`, name: ann, host: h, comment: c, requireTLS: x509, superuser: true,
		maxUserConnections: 1, maxQueriesPerHour: 2, maxUpdatesPerHour: 3, maxConnectionsPerHour: 4,
		grants: [{privileges: [SELECT], on: a.*}], revokes: [{privileges: [INSERT], "on": b.*}]`)
	u.Annotations = map[string]string{api.AnnotationAdopt: "true"}
	want := protocol.Declaration{
		Owner: protocol.Owner{Kind: protocol.OwnerDatabaseUser, Name: "u"}, Adopt: true,
		Accounts: []protocol.DeclaredAccount{{
			Name: "ann", Host: "h", Comment: "c", RequireTLS: "x509", Superuser: true,
			Limits:  protocol.AccountLimits{UserConnections: 1, QueriesPerHour: 2, UpdatesPerHour: 3, ConnectionsPerHour: 4},
			Grants:  []protocol.DeclaredGrant{{Privileges: []string{"SELECT"}, On: "a.*"}},
			Revokes: []protocol.DeclaredGrant{{Privileges: []string{"INSERT"}, On: "b.*"}},
		}},
	}
	if diff := cmp.Diff(want, AccountOfUser(u)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
