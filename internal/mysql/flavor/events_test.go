package flavor_test

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestEnableEventQuotesNamesAndKeepsDefiner(t *testing.T) {
	for _, c := range []struct{ schema, name, definer, want string }{
		{"app", "e", "root@localhost", "ALTER DEFINER = 'root'@'localhost' EVENT `app`.`e` ENABLE"},
		{"a`b", "it's", `o'dd @\"@%`, "ALTER DEFINER = 'o''dd @\\\\\"'@'%' EVENT `a``b`.`it's` ENABLE"},
		{"app", "e", "@", "ALTER DEFINER = ''@'' EVENT `app`.`e` ENABLE"},
	} {
		if got := flavor.EnableEvent(c.schema, c.name, c.definer); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

func TestReplicatedEventStatusIsRecognizedInEveryVersion(t *testing.T) {
	for status, want := range map[string][2]bool{
		"ENABLED": {true, false}, "DISABLED": {false, false},
		"SLAVESIDE_DISABLED": {false, true}, "REPLICA_SIDE_DISABLED": {false, true},
	} {
		if got := [2]bool{flavor.EventEnabled(status), flavor.EventReplicated(status)}; got != want {
			t.Errorf("%s: enabled and replicated %t, want %t", status, got, want)
		}
	}
}
