package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// profileInstances is how many instances the guarantee of the profile needs.
const profileInstances = 3

// leftToProfile returns the configuration without the settings that the profile chooses.
func (c Config) leftToProfile() Config {
	c.Preferred, c.Background, c.Revoking, c.Unwaited, c.Rewind = false, false, false, false, false
	c.AckTimeout, c.ReinitAfter = 0, 0
	return c
}

// leftToProduct reports whether the spec leaves the settings of semi-sync to the product.
func (c Config) leftToProduct() bool { return c.Profile || c.Implied }

// withProfile sets spec.profile if the configuration has it, and adds the defaults that admission stores.
func withProfile(c *api.Cluster, cfg Config) {
	if cfg.Profile {
		c.Spec.Profile = api.ProfileProduction
	}
	if cfg.Profile && !cfg.Implied && (cfg.SemiSync > 1 || cfg.Instances < profileInstances) {
		c.Spec.MinSyncReplicas = int32(cfg.SemiSync) // #nosec G115 -- at most five
	}
	if cfg.leftToProduct() {
		c.DefaultStored(nil)
	}
}

// expanded returns the configuration with the settings that the product derives. The model's servers start with them.
func (c Config) expanded() Config {
	if !c.leftToProduct() {
		return c
	}
	cluster := specOf(c)
	policy := cluster.Spec.FailoverPolicy
	c = c.leftToProfile()
	c.SemiSync = int(cluster.MinSyncReplicas())
	c.Background = inBackground(cluster)
	c.Revoking = cluster.FencesByAcknowledgements()
	c.Rewind = !c.MariaDB && policy.Rewind != nil && *policy.Rewind
	for _, rule := range policy.AutoReinit {
		c.ReinitAfter = max(c.ReinitAfter, int(rule.After.Duration/time.Second))
	}
	return c
}

// checkSuccesses runs after every event of a Cluster that leaves semi-sync to the product.
//
// P1: the server that was last made writable has in its binary log every commit that a client saw succeed, on any server.
// Its only excuse is a cancel that gets through on MariaDB. It reads nothing that the operator or a manager has concluded.
func (w *World) checkSuccesses() {
	s := w.led.newest
	if s == nil || w.led.verified == w.led.succeeded || !s.accepting() {
		return
	}
	if lost := w.excuseCancelled(w.led.succeeded.minus(new(contentOf(s.log)))); !lost.empty() {
		w.violate("P1", "%s is writable without transactions that clients saw succeed: %v", name(s.n), lost.list())
	}
	w.led.verified = w.led.succeeded
}
