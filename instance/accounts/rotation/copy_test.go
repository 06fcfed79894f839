package rotation_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/rotation"
	"cnmsql.co/operator/internal/protocol"
)

func TestACopyNeedsTheReplicationPassword(t *testing.T) {
	rotating := map[string]protocol.BuiltinAccount{api.BuiltinReplication: {User: "username", Current: "new", Previous: "password", Phase: protocol.PhaseUse}}
	for name, c := range map[string]struct {
		request protocol.Passwords
		want    map[string]bool
	}{
		"before the operator's first request": {protocol.Passwords{}, map[string]bool{"password": true, "": false, "wrong": false}},
		"during a rotation": {
			protocol.Passwords{Version: "1", Accounts: rotating, CopyNeedsPassword: true},
			map[string]bool{"password": true, "new": true, "": false, "wrong": false},
		},
		"a request that does not ask for it": {protocol.Passwords{Version: "1", Accounts: rotating}, map[string]bool{"": false}},
	} {
		k := rotation.NewKeyring("c-1", func(_, key string) (string, error) { return key, nil })
		k.SetPasswords(c.request)
		for password, want := range c.want {
			if got := k.AllowsCopy(password); got != want {
				t.Errorf("%s, %q: %t", name, password, got)
			}
		}
	}
}
