package rollout

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// blockers are tried in order. The backup comes last, so that it includes the fixes that the others call for.
var blockers = []struct {
	applies func(UpgradeVerdict) bool
	find    func(change) (reason, message string)
}{
	{always, change.seriesMismatch},
	{always, change.unsupported},
	{beforeFirstUpgrade, change.factsMissing},
	{beforeFirstUpgrade, change.disabledPlugins},
	{beforeFirstUpgrade, change.preparedXA},
	{rehearsing, change.incompatibleSchema},
	{beforeFirstUpgrade, change.backupMissing},
}

func always(UpgradeVerdict) bool { return true }

func beforeFirstUpgrade(v UpgradeVerdict) bool { return v.SeriesChange && len(v.Upgraded) == 0 }

func (c change) seriesMismatch() (reason, message string) {
	ref, resolved := c.Cluster.Spec.ImageCatalogRef, c.Cluster.Status.Catalog
	if ref == nil || resolved == nil || resolved.Series == "" || resolved.Series == series(c.target) {
		return "", ""
	}
	return api.ReasonSeriesMismatch, fmt.Sprintf("%s %s lists %s as series %s, but the image has %s %s: correct the catalog",
		ref.Kind, ref.Name, resolved.Image, resolved.Series, c.target.Dialect().Name, c.target.Version)
}

// unsupported ignores replicas with data newer than the target's: after a revert they are re-cloned.
func (c change) unsupported() (reason, message string) {
	primary := c.Cluster.Status.CurrentPrimary
	for _, name := range c.instances(func(data flavor.Server) bool { return c.target.OnDataOf(data) != "" }) {
		if data := c.data[name]; name == primary || data.Version.Compare(c.target.Version) < 0 {
			return api.ReasonUnsupportedUpgrade, fmt.Sprintf("image %s cannot run on %s: %s", c.Cluster.WantedImage(), name, c.target.OnDataOf(data))
		}
	}
	return "", ""
}

// factsMissing waits for the primary's facts. The replicas have the same accounts and transactions, or soon will.
func (c change) factsMissing() (reason, message string) {
	name := c.Cluster.Status.CurrentPrimary
	switch r := c.Reports[name]; {
	case r != nil && r.Upgrade != nil && r.Upgrade.Error != "":
		return api.ReasonUpgradeCheckPending, fmt.Sprintf("%s cannot check the upgrade to %s: %s", name, series(c.target), r.Upgrade.Error)
	case r == nil || r.Upgrade == nil || r.Upgrade.Facts == nil:
		return api.ReasonUpgradeCheckPending, "waiting for the primary to report what could block the upgrade to " + series(c.target)
	}
	return "", ""
}

// facts must be called only after factsMissing has passed.
func (c change) facts() *protocol.UpgradeFacts {
	return c.Reports[c.Cluster.Status.CurrentPrimary].Upgrade.Facts
}

const nativePassword = "mysql_native_password"

func (c change) disabledPlugins() (reason, message string) {
	facts := c.facts()
	at := slices.IndexFunc(facts.Authentication, func(p protocol.PluginAccounts) bool { return p.Plugin == nativePassword })
	if at < 0 || c.target.NativePassword {
		return "", ""
	}
	remedy := fmt.Sprintf("run ALTER USER ... IDENTIFIED WITH %s BY '...' for each, or lock or drop them", flavor.AuthPlugin)
	if _, removed := c.target.Lacks(nativePassword); !removed {
		if config := c.Cluster.Spec.MySQL; mycnf.EnablesPlugin(config.Parameters, config.AdditionalConfigFiles, nativePassword) {
			return "", ""
		}
		remedy += `, or set loose_mysql_native_password: "ON" in spec.mysql.parameters`
	}
	return api.ReasonAuthenticationPluginDisabled, fmt.Sprintf("%s %s disables %s, so these accounts could not log in: %s; %s",
		c.target.Dialect().Name, series(c.target), nativePassword, listed(facts.Authentication[at]), remedy)
}

func listed(p protocol.PluginAccounts) string { return shortlist.Sample(p.Accounts, p.Count) }

// preparedXA is a precaution. The tested servers do upgrade such data, but the transactions keep their locks
// meanwhile, and a server that is still starting offers no way to end them.
func (c change) preparedXA() (reason, message string) {
	if c.facts().PreparedXA == 0 {
		return "", ""
	}
	return api.ReasonPreparedTransactions, fmt.Sprintf("prepared XA transactions would hold their locks during the upgrade to %s: "+
		"list them with XA RECOVER on %s, and end each with XA COMMIT or XA ROLLBACK", series(c.target), c.Cluster.Status.CurrentPrimary)
}

func (c change) backupMissing() (reason, message string) {
	if !c.Cluster.BackupBeforeUpgrade() || slices.ContainsFunc(c.Backups, c.confirms) {
		return "", ""
	}
	remedy := "run kubectl cnmsql backup " + c.Cluster.Name
	if !c.Cluster.BackupStore().IsSet() {
		remedy = "the Cluster has no backup store, so configure spec.backup and " + remedy
	}
	return api.ReasonBackupRequired, fmt.Sprintf("only a restore can undo the upgrade from %s to %s, so it waits for you to take a Backup after "+
		"the change: %s, or set spec.upgrade.backupBeforeUpgrade: false", series(c.stable), series(c.target), remedy)
}

// confirms reports whether a Backup lets the upgrade start. Only the user's own does: the upgrade cannot be undone, so no
// schedule may choose its moment.
func (c change) confirms(b api.Backup) bool {
	return b.Labels[api.LabelScheduledBackup] == "" && b.Labels[api.LabelAutomaticBackup] == "" && c.protects(b)
}

// protects reports whether a Backup's copy ended after the change. One that is requested right after the edit can start
// before the operator sees that edit. It compares whole seconds, which is all that the API server stores.
func (c change) protects(b api.Backup) bool {
	at := b.Status.StartedAt
	if b.Status.ConsistentAt != nil {
		at = &metav1.Time{Time: b.Status.ConsistentAt.Time}
	}
	return b.Spec.Cluster.Name == c.Cluster.Name && b.DeletionTimestamp == nil && b.Status.Phase == api.BackupCompleted && !b.IsLogical() &&
		at != nil && !at.Time.Before(c.FirstSeen.Truncate(time.Second))
}
