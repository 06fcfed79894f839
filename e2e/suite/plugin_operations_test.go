package suite

import (
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The plugin's day-two commands, typed in the order in which a user would need them.
func TestPluginOperatesACluster(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	c := newCluster("operated", 1)
	c.Spec.PrimaryUpdateStrategy = api.UpdateManual
	key := create(t, e, c)
	ready(t, e, key)
	g := NewWithT(t)
	typed := func(line string) string { return plugin(t, e, key, strings.Fields(line)...) }
	refused := func(line, want string) {
		out, err := e.Plugin(t.Context(), key.Namespace, strings.Fields(line)...)
		g.Expect(err).To(MatchError(ContainSubstring(want)), out)
	}
	count := func(from string) string {
		rows, err := asRoot(t, e, key, c.InstanceName(1), "SELECT COUNT(*) FROM "+from)
		must(t, err)
		return strings.Join(rows, "")
	}
	const schema, accounts = "information_schema.schemata WHERE schema_name = 'shop'", "mysql.user WHERE user IN ('ann', 'report')"

	typed("database create operated shop --wait")
	typed("databaseuser create operated ann --grant SELECT,INSERT:shop.* --wait")
	typed("user create operated report --grant SELECT:shop.* --wait")
	g.Expect([]string{count(schema), count(accounts)}).To(Equal([]string{"1", "2"}))
	for _, kind := range []string{"database", "databaseuser", "user"} {
		g.Expect(typed(kind + " list operated")).To(HaveSuffix("applied\n"))
	}
	refused("databaseuser create operated eve --grant SELECT':shop.*", "privileges")
	for _, account := range []string{"app", "root", "report", "ann"} {
		g.Expect(typed("password rotate operated " + account + " --yes --wait")).To(ContainSubstring("the new password works"))
	}
	g.Expect(secretValue(t, e, named(key, "operated-ann"), api.SecretKeyURI)).To(HavePrefix("mysql://ann:"))
	typed("user drop operated report --yes --wait")
	typed("databaseuser drop operated ann --yes --wait")
	typed("database drop operated shop --yes --wait")
	g.Expect([]string{count(schema), count(accounts)}).To(Equal([]string{"0", "0"}))

	g.Expect(typed("metrics operated")).To(ContainSubstring("mysql_up 1"))
	pods := podUIDs(t, e, key)
	patch(`{"spec":{"mysql":{"parameters":{"max_connect_errors":"123"}}}}`)(t, e, key)
	typed("reload operated --wait")
	g.Expect(asked(t, e, key, c.InstanceName(1), "SELECT @@global.max_connect_errors")).To(Equal("123"))

	typed("maintenance set operated")
	g.Expect(status(t, e, key).MaintenanceInProgress()).To(BeTrue())
	typed("maintenance unset operated")
	patch(`{"spec":{"primaryUpdateStrategy":"unsupervised","minReadySeconds":0,"mysql":{"parameters":{"max_connect_errors":"124"}}}}`)(t, e, key)
	g.Expect(typed("rollout status operated --wait")).To(ContainSubstring("Complete"))
	g.Expect(asked(t, e, key, c.InstanceName(1), "SELECT @@global.max_connect_errors")).To(Equal("124"))
	g.Expect(podUIDs(t, e, key)).To(Equal(pods))
	refused("resize operated 50Gi --wait", "cannot expand PVC operated-1")
}
