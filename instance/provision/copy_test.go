package provision_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

func TestAJoinWithACopyFunctionRetriesOnEmptyDirectories(t *testing.T) {
	mysqltest.Extended(t)
	mysqltest.OnlyMySQL(t, "copy without a position")
	s := mysqltest.New(t, "c1-2", mysqltest.Options{})
	p, told := plan(t, s)
	p.Origin = func(context.Context) (provision.Origin, error) { return provision.Join, nil }
	p.Donor = func(context.Context) (flavor.Source, error) { return flavor.Source{Host: "c1-1"}, nil }
	var donors []string
	p.Copy = func(ctx context.Context, donor flavor.Source, _ func(protocol.Provision)) error {
		if found, err := provision.FirstEntry(s.Layout); found != "" || err != nil || s.Supervisor.State().Pid != 0 {
			t.Errorf("the copy begins with %q (%v) and the server %+v", found, err, s.Supervisor.State())
		}
		if donors = append(donors, donor.Host); len(donors) == 1 {
			return errors.Join(errors.New("the stream broke"), os.WriteFile(filepath.Join(s.Layout.Data, "part"), nil, 0o600))
		}
		return provision.Plan{Reaper: s.Reaper, Layout: s.Layout, Log: p.Log}.Initialise(ctx, s.Command(), mysqltest.Accounts)
	}
	ensure(t, p)
	if !slices.Equal(donors, []string{"c1-1", "c1-1"}) || stage(t, s) != volume.Complete || read(t, s).Writable() {
		t.Errorf("copied from %q in the steps %q", donors, told.names())
	}
}
