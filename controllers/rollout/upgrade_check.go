package rollout

import (
	"fmt"
	"maps"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

// UpgradeInput is what CheckUpgrade decides from.
type UpgradeInput struct {
	// Cluster has the present spec, which selects the target image.
	Cluster *api.Cluster
	// Version is the output of the target image's server for --version. If it is empty, the target is not judged, and
	// the verdict has only ForwardOnly and Upgraded.
	Version string
	// StableVersion is status.serverVersion from before the rollout opened. If it is empty, the oldest version that
	// any instance has stands in for it.
	StableVersion string
	// Reports are the latest reports by instance. An unreachable instance has none.
	Reports map[string]*protocol.Report
	// Backups may include those of other Clusters of the namespace.
	Backups []api.Backup
	// FirstSeen is when the operator first saw the target revision.
	FirstSeen time.Time
	// Rehearsal is that of the target; it is empty if there is none.
	Rehearsal rehearsal.State
}

// UpgradeVerdict is the result of CheckUpgrade.
type UpgradeVerdict struct {
	// SeriesChange reports whether the target has another major or minor version than the stable revision. The primary
	// is then updated by a switchover, if it has a replica.
	SeriesChange bool
	// Blocked means that no further instance may get the target now. Reason is a code, and Message gives the cause and
	// the remedy. The block lifts by itself when its cause is gone.
	Blocked         bool
	Reason, Message string
	// ForwardOnly reports whether the primary is among Upgraded.
	ForwardOnly bool
	// Upgraded are the instances, sorted, on whose data the stable revision's server cannot start.
	Upgraded []string
	// Rehearse is set while the upgrade depends on UpgradeInput.Rehearsal. Warning is what the user should know if it goes ahead.
	Rehearse bool
	Warning  string
}

// change is an UpgradeInput with its versions parsed.
type change struct {
	UpgradeInput
	// data is the version of each instance's data, where it is known.
	data           map[string]flavor.Server
	stable, target flavor.Server
}

// CheckUpgrade judges a change of the server image. It can be called at any point of a rollout.
func CheckUpgrade(in UpgradeInput) UpgradeVerdict {
	c := change{UpgradeInput: in, data: dataVersions(in)}
	var known bool
	c.stable, known = c.stableServer()
	v := UpgradeVerdict{Upgraded: c.upgraded()}
	v.ForwardOnly = slices.Contains(v.Upgraded, in.Cluster.Status.CurrentPrimary)
	if in.Version == "" {
		return v
	}
	var err error
	if c.target, err = detect(in.Cluster, in.Version); err != nil {
		return v.blocked(api.ReasonUnsupportedUpgrade, fmt.Sprintf("image %s: %v", in.Cluster.WantedImage(), err))
	}
	v.SeriesChange = known && !sameSeries(c.stable, c.target)
	if beforeFirstUpgrade(v) {
		v.Rehearse, v.Warning = c.planRehearsal()
	}
	for _, b := range blockers {
		if !b.applies(v) {
			continue
		}
		if reason, message := b.find(c); reason != "" {
			return v.blocked(reason, message)
		}
	}
	return v
}

func (v UpgradeVerdict) blocked(reason, message string) UpgradeVerdict {
	v.Blocked, v.Reason, v.Message = true, reason, message
	return v
}

func detect(c *api.Cluster, text string) (flavor.Server, error) {
	server, err := flavor.Detect(text)
	if err != nil {
		return server, err
	}
	if dialect, err := flavor.DialectOf(flavor.Flavor(c.Spec.Flavor)); err == nil {
		return server, dialect.CheckImage(server.Dialect())
	}
	return server, nil
}

// dataVersions has an entry for the primary even while it is unreachable.
func dataVersions(in UpgradeInput) map[string]flavor.Server {
	status := &in.Cluster.Status
	data := map[string]flavor.Server{}
	if server, err := flavor.Detect(status.ServerVersion); err == nil && status.CurrentPrimary != "" {
		data[status.CurrentPrimary] = server
	}
	for _, name := range status.InstanceNames {
		if server, err := flavor.Detect(in.Reports[name].DataVersion()); err == nil {
			data[name] = server
		}
	}
	return data
}

func (c change) stableServer() (server flavor.Server, known bool) {
	if server, err := flavor.Detect(c.StableVersion); err == nil {
		return server, true
	}
	if len(c.data) == 0 {
		return flavor.Server{}, false
	}
	return slices.MinFunc(slices.Collect(maps.Values(c.data)), func(a, b flavor.Server) int { return a.Version.Compare(b.Version) }), true
}

func (c change) upgraded() []string {
	return c.instances(func(data flavor.Server) bool {
		return data.Version.Compare(c.stable.Version) > 0 && c.stable.OnDataOf(data) != ""
	})
}

// instances returns the sorted instances whose data match.
func (c change) instances(match func(data flavor.Server) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.data)), func(name string) bool { return !match(c.data[name]) })
}

func sameSeries(a, b flavor.Server) bool { return a.Version.ClonesFrom(b.Version) }

func series(s flavor.Server) string { return fmt.Sprintf("%d.%d", s.Version.Major, s.Version.Minor) }
