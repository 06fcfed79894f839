package decide

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// modeReaders are the files that may branch on the replication mode. All others get the mode's behavior passed in, as
// the shared steps get the Judge.
var modeReaders = strings.Fields(`
	api/v1alpha1/defaults.go
	api/v1alpha1/group_types.go
	api/v1alpha1/profile.go
	api/v1alpha1/semisync.go
	api/v1alpha1/stored_defaults.go
	controllers/backup/start.go
	controllers/rollout/step.go
	controllers/volumes/claims/record.go
	controllers/lease/act.go
	controllers/objects/pdb.go
	controllers/objects/pod.go
	controllers/objects/rbac.go
	controllers/objects/services.go
	controllers/semisync/reconciler.go
	controllers/topology/explain/mode.go
	controllers/topology/decide/mode.go
	controllers/topology/quorum/recover.go
	controllers/topology/switchover/catchup/checkpoint.go
	controllers/topology/transition/start.go
	controllers/topology/observe.go
	controllers/topology/postpone.go
	instance/config/input.go
	instance/role/hang/kill.go
	instance/role/hang/pause.go
	internal/pod/serverconfig/input.go
	internal/pod/serverconfig/trial.go
	internal/protocol/executable.go
	plugin/cmd/accept_loss.go
	plugin/cmd/create.go
	plugin/cmd/lease.go
	plugin/cmd/observe.go
	plugin/cmd/recover_spec.go
	plugin/cmd/status_live.go
	plugin/view/build.go
	plugin/view/group.go
	webhooks/validate/advice.go
	webhooks/validate/configuration.go
	webhooks/validate/fencing.go
	webhooks/validate/group.go
	webhooks/validate/neverpromote.go
	webhooks/validate/replica.go
	webhooks/validate/storage.go
	webhooks/validate/topology.go
`)

func TestFewFilesReadTheReplicationMode(t *testing.T) {
	reads := regexp.MustCompile(`\.(UsesGroup|UsesLease|Replication\.Mode)\b`)
	root := os.DirFS("../../..")
	for _, dir := range []string{"api", "cmd", "controllers", "instance", "internal", "plugin", "webhooks"} {
		err := fs.WalkDir(root, dir, func(path string, _ fs.DirEntry, err error) error {
			support := strings.HasPrefix(path, "controllers/topology/sim/") || strings.HasPrefix(path, "controllers/topology/ruletest/")
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || support {
				return err
			}
			text, err := fs.ReadFile(root, path)
			switch found, listed := reads.Match(text), slices.Contains(modeReaders, path); {
			case found && !listed:
				t.Errorf("%s reads the replication mode: choose where the parts are wired instead, or add the file to modeReaders", path)
			case listed && !found:
				t.Errorf("%s no longer reads the replication mode: remove it from modeReaders", path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
