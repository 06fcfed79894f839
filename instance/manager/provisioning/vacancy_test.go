package provisioning

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAnArchiveOfTheClustersNameBlocksItsBootstrap(t *testing.T) {
	for name, tc := range map[string]struct {
		object                   string
		continues, anew, missing bool
		blocked                  bool
	}{
		"an empty store":            {},
		"another name":              {object: "shop2/old/info"},
		"its own archive":           {object: "shop/own/info"},
		"an earlier archive":        {object: "shop/old/info", blocked: true},
		"a recovery of that":        {object: "shop/old/info", continues: true},
		"starting anew":             {object: "shop/old/info", anew: true},
		"a store that is not there": {missing: true, blocked: true},
	} {
		t.Run(name, func(t *testing.T) {
			write := func(file string, content []byte) {
				if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, content, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			s, c := recoveringData(t.TempDir())
			s.ClusterName, s.ClusterUID, s.Paths.Store = "shop", "own", t.TempDir()
			c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "b"}}}
			if tc.anew {
				c.Spec.Bootstrap.RecoverIfExists = &api.RecoverIfExists{}
			}
			root := t.TempDir()
			if tc.missing {
				root = filepath.Join(root, "absent")
			} else if tc.object != "" {
				write(filepath.Join(root, tc.object), []byte("x"))
			}
			request, err := json.Marshal(protocol.Vacancy{Store: protocol.Store{Directory: root}, Continues: tc.continues, Generation: c.Generation})
			if err != nil {
				t.Fatal(err)
			}
			write(filepath.Join(s.Paths.Store, protocol.VacancyFile), request)
			if err = s.vacant(t.Context()); (err != nil) != tc.blocked {
				t.Fatalf("got %v, want blocked %t", err, tc.blocked)
			}
			if !tc.blocked || tc.missing {
				return
			}
			for _, want := range []string{"shop/old", "recoverIfExists.enabled: true", "recoverIfExists.enabled: false"} {
				if protocol.CauseOf(err) != protocol.CauseArchiveExists || !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want ArchiveExists with %q", err, want)
				}
			}
		})
	}
}
