package validate_test

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

const (
	toOld       = "connectionParameters: {host: db.example, user: repl}"
	login       = "password: $KEY, sslRootCert: $KEY"
	oldServer   = toOld + ", " + login
	oldStore    = "volumeStore: {claimName: backups}"
	fromBackups = "bootstrap: {recovery: {source: old}}"
)

// replicaOf returns a single instance with the entry "old", and with its stored defaults.
func replicaOf(t *testing.T, entry, rest string) *api.Cluster {
	t.Helper()
	c := withSpec(t, valid(), "instances: 1, externalClusters: [{name: old, "+entry+"}], "+rest)
	c.DefaultStored(nil)
	return c
}

func inState(c *api.Cluster, state api.ReplicaState) *api.Cluster {
	c.Status.Replica = &api.ReplicaStatus{State: state}
	if state != api.ReplicaSeeding {
		c.Status.CurrentPrimary = "c1-1"
	}
	return c
}

func TestConnectionParametersAreRefusedWithFieldAndRemedy(t *testing.T) {
	const own = "host: Invalid value"
	for parameters, want := range map[string]string{
		`host: DB_1.example., user: "repl@db", port: "3307"`:         "",
		`host: "2001:db8::1", user: repl, port: 65535`:               "",
		`host: 127.0.0.1, user: repl, port: 3307`:                    "",
		`host: c1-rw.other.svc, user: repl`:                          "",
		`host: c1-rw.shop.svc.clusterset.local, user: repl`:          "",
		`host: "db.example:3306", user: repl`:                        "set port separately",
		`host: "mysql://db.example", user: repl`:                     "without a scheme",
		`host: "[2001:db8::1]", user: repl`:                          "brackets",
		`host: "db'.example", user: repl`:                            "host: Invalid",
		`host: 0.0.0.0, user: repl`:                                  "host: Invalid",
		`host: "", user: repl`:                                       "host: Invalid",
		`host: "repl:hunter@db.example", user: repl`:                 "host: Forbidden",
		`host: db.example, user: repl, port: mysql`:                  "port: Invalid",
		`host: db.example, user: repl, port: 65536`:                  "port: Invalid",
		`host: db.example, user: ""`:                                 "user: Required",
		`host: db.example, user: "repl\n"`:                           "user: Invalid",
		`host: localhost, user: repl`:                                own,
		`host: c1-rw, user: repl`:                                    own,
		`host: C1-RO.shop, user: repl`:                               own,
		`host: c1-2.shop.svc.cluster.local., user: repl, port: 3307`: own,
	} {
		c := replicaOf(t, "connectionParameters: {"+parameters+"}, "+login, "replica: {source: old}")
		refusedWith(t, parameters, validate.Cluster(c), want)
	}
}

func TestTheSecretsOfASourceMustMatchItsSSLMode(t *testing.T) {
	mode := func(m string) string {
		return "connectionParameters: {host: db.example, user: repl, sslMode: " + m + "}, password: $KEY"
	}
	for entry, want := range map[string]string{
		oldServer + ", " + oldStore:                                "",
		toOld + ", sslRootCert: $KEY, sslCert: $KEY, sslKey: $KEY": "",
		mode("REQUIRED") + ", sslCert: $KEY, sslKey: $KEY":         "",
		mode("DISABLED"):                         "",
		"":                                       "externalClusters[0]: Required value: set connectionParameters",
		oldStore + ", password: $KEY":            "connectionParameters: Required",
		toOld + ", sslRootCert: $KEY":            "password: Required",
		toOld + ", password: $KEY":               "sslRootCert: Required",
		mode("VERIFY_CA"):                        "sslRootCert: Required",
		mode("PREFERRED"):                        "sslMode: Unsupported",
		mode("REQUIRED") + ", sslRootCert: $KEY": "sslRootCert: Forbidden",
		mode("DISABLED") + ", sslCert: $KEY, sslKey: $KEY":        "sslCert: Forbidden",
		oldServer + ", sslCert: $KEY":                             "sslKey: Required",
		oldServer + ", sslKey: $KEY":                              "sslCert: Required",
		mode("VERIFY_CA") + ", sslRootCert: {name: ca, key: a/b}": "sslRootCert.key",
	} {
		refusedWith(t, entry, validate.Cluster(replicaOf(t, entry, "")), want)
	}
}

func TestAReplicaClusterIsRefusedWithFieldAndRemedy(t *testing.T) {
	const follows = "replica: {source: old}, "
	for _, tc := range [][3]string{
		{oldServer, follows, ""},
		{oldServer, "replica: {source: old, seed: dump, minApplyDelay: 1.5h}, bootstrap: {initdb: {database: shop, owner: shop}}", ""},
		{oldStore, follows + "bootstrap: {recovery: {source: old, recoveryTarget: {}}}", ""},
		{oldStore, "replica: {source: old, enabled: false}, bootstrap: {initdb: {postInitSQL: [SELECT 1]}}", ""},
		{oldServer, "replica: {source: other}", `add an entry named "other"`},
		{oldServer, follows + "replication: {mode: groupReplication}", "spec.replica: Forbidden"},
		{oldServer, "replica: {source: old, minApplyDelay: 500ms}", "minApplyDelay: Invalid"},
		{oldServer, "replica: {source: old, minApplyDelay: 999999h}", "minApplyDelay: Invalid"},
		{oldServer, "replica: {source: old, seed: rsync}", "seed: Unsupported"},
		{oldServer, "replica: {source: old, seed: backup}", "bootstrap.recovery: Required"},
		{oldServer, follows + fromBackups, "has no store"},
		{oldStore, "replica: {source: old, seed: dump}, " + fromBackups, "would ignore bootstrap.recovery"},
		{oldStore, follows, "has only a store"},
		{oldStore, follows + "bootstrap: {recovery: {source: old, recoveryTarget: {targetImmediate: true}}}", "recoveryTarget: Forbidden"},
		{oldStore, follows + "bootstrap: {recovery: {source: old, secret: {name: shop}}}", "recovery.secret: Forbidden"},
		{oldServer, follows + "bootstrap: {initdb: {postInitSQL: [SELECT 1]}}", "postInitSQL: Forbidden"},
		{oldServer, follows + "bootstrap: {initdb: {characterSet: latin1}}", "characterSet: Forbidden"},
		{oldServer, follows + "bootstrap: {initdb: {collation: latin1_bin}}", "collation: Forbidden"},
	} {
		refusedWith(t, tc[1], validate.Cluster(replicaOf(t, tc[0], tc[1])), tc[2])
	}
}

func TestAClusterWithDataIsDemotedWhateverItsBootstrap(t *testing.T) {
	const initdb = "bootstrap: {initdb: {postInitSQL: [SELECT 1]}}"
	before, after := replicaOf(t, oldStore, initdb), replicaOf(t, oldStore, "replica: {source: old}, "+initdb)
	before.Status.CurrentPrimary, after.Status.CurrentPrimary = "c1-1", "c1-1"
	refusedWith(t, "a demotion", validate.Update(before, after), "")
	if got := validate.NewAdvice(before, after); len(got) != 1 || !strings.HasPrefix(got[0], "spec.replica: this demotes") {
		t.Errorf("warnings: %q", got)
	}
	if got := validate.NewAdvice(inState(before, api.ReplicaPromoting), after); len(got) != 0 {
		t.Errorf("cancelling a promotion warns: %q", got)
	}
}

func TestADemotionMustNameAnotherCluster(t *testing.T) {
	for self, want := range map[string]string{"old": "spec.replica.source", "east": ""} {
		before := replicaOf(t, oldServer, "replica: {source: old, enabled: false}")
		after := replicaOf(t, oldServer, "replica: {source: old, self: "+self+"}")
		before.Status.CurrentPrimary, after.Status.CurrentPrimary = "c1-1", "c1-1"
		var got string
		for _, err := range validate.Update(before, after) {
			got += err.Field
		}
		if got != want {
			t.Errorf("with self %s, the refused fields are %q", self, got)
		}
	}
}

func TestReplicaAndItsSourceStayUntilThePromotionIsComplete(t *testing.T) {
	for _, state := range []api.ReplicaState{api.ReplicaSeeding, api.ReplicaFollowing, api.ReplicaPromoting, api.ReplicaDemoting, api.ReplicaPromoted} {
		before := inState(replicaOf(t, oldServer, "replica: {source: old, enabled: false}"), state)
		withoutReplica, withoutSource := before.DeepCopy(), before.DeepCopy()
		withoutReplica.Spec.Replica, withoutSource.Spec.ExternalClusters = nil, nil
		if state == api.ReplicaPromoted {
			refusedWith(t, string(state), validate.Update(before, withoutReplica), "")
			continue
		}
		refusedWith(t, string(state), validate.Update(before, withoutReplica), "set spec.replica.enabled to false")
		refusedWith(t, string(state), validate.Update(before, withoutSource), "set spec.replica.enabled to false")
	}
	refusedWith(t, "another base", validate.Update(valid(), withSpec(t, valid(), "replication: {serverIDBase: 1}")), "serverIDBase: Forbidden")
}

func TestAnUnverifiedSourceGetsAWarning(t *testing.T) {
	for mode, warnings := range map[string]int{"VERIFY_IDENTITY": 0, "VERIFY_CA": 0, "REQUIRED": 1, "DISABLED": 1} {
		got := validate.Advice(replicaOf(t, "connectionParameters: {host: db.example, user: repl, sslMode: "+mode+"}", "replica: {source: old}"))
		if len(got) != warnings || warnings > 0 && !strings.HasPrefix(got[0], "spec.externalClusters[0].connectionParameters.sslMode") {
			t.Errorf("%s: %q", mode, got)
		}
	}
}
