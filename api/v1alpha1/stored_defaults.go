package v1alpha1

import corev1 "k8s.io/api/core/v1"

// DefaultStored fills the empty fields whose defaults are persisted: those that data or Pods depend on, which must not
// change if a later version has another default. Other defaults are applied on use, because a stored default that
// depends on another field (maxSyncReplicas on minSyncReplicas) would block changes to that field.
//
// before is the stored Cluster, or nil for a new one. A field that a replacing manifest omits keeps its stored value, even
// an empty one. So an empty field has one meaning at any age of the Cluster, and no stored object needs a migration.
func (c *Cluster) DefaultStored(before *Cluster) {
	defaultVerification(c, before)
	if before == nil {
		if c.Spec.ImageCatalogRef == nil {
			// CRI-O refuses a name without a registry.
			orDefault(&c.Spec.ImageName, "docker.io/library/"+c.Spec.Flavor.defaultImage())
		}
		c.inherit(c.firstDefaults())
		return
	}
	c.inherit(&before.Spec)
	c.inheritImage(before)
}

// baseline returns the stored defaults that an empty field also means.
func baseline() *ClusterSpec {
	return &ClusterSpec{
		Flavor: FlavorMySQL, ImagePullPolicy: corev1.PullIfNotPresent,
		MySQL: MySQLConfiguration{BinlogFormat: DefaultBinlogFormat}, Replication: ReplicationConfiguration{Mode: ReplicationAsync},
		Bootstrap: &BootstrapConfiguration{InitDB: &InitDBConfiguration{Database: DefaultDatabase}},
	}
}

// firstDefaults returns the stored defaults of a new Cluster.
func (c *Cluster) firstDefaults() *ClusterSpec {
	s := baseline()
	s.PrimaryUpdateStrategy = UpdateUnsupervised
	s.MySQL.Tuning = TuningV3
	s.JobsInheritPlacement = new(true)
	// Deleting the CRD deletes every Cluster, and must not delete their data.
	s.VolumeRetention = VolumesRetain
	if c.UsesGroup() {
		// The server's own rejoin skips the manager's checks, and can clone over data.
		s.Replication.GroupReplication = &GroupReplicationConfiguration{AutoRejoinTries: new(int32(0))}
		return s
	}
	// The flush and the rewind are stored even while semi-sync is disabled, for the day that it is enabled.
	s.MySQL.SemiSync = &SemiSyncConfiguration{RelayLogFlush: FlushBackground}
	if own := c.Spec.MySQL.SemiSync; own != nil && own.DataDurability == DurabilityRequired && c.Spec.Profile == "" {
		s.MySQL.SemiSync.RelayLogFlush = FlushEveryEvent
	}
	if c.UsesLease() {
		s.FailoverPolicy = &FailoverPolicy{Rewind: new(true)}
		// A group stays headless: its communication has not been tested through kube-proxy.
		s.Managed = &ManagedConfiguration{Services: &ManagedServices{InstanceServices: InstanceServiceClusterIP}}
	}
	return s
}

// inherit copies the fields with stored defaults from another spec, wherever the Cluster leaves them empty.
func (c *Cluster) inherit(from *ClusterSpec) {
	s := &c.Spec
	orDefault(&s.Flavor, from.Flavor)
	orDefault(&s.ImagePullPolicy, from.ImagePullPolicy)
	orDefault(&s.MySQL.BinlogFormat, from.MySQL.BinlogFormat)
	orDefault(&s.MySQL.Tuning, from.MySQL.Tuning)
	orDefault(&s.Replication.Mode, from.Replication.Mode)
	orDefault(&s.PrimaryUpdateStrategy, from.PrimaryUpdateStrategy)
	orDefault(&s.VolumeRetention, from.VolumeRetention)
	if v := from.JobsInheritPlacement; v != nil {
		orDefault(&s.JobsInheritPlacement, new(*v))
	}
	if v := from.MySQL.SemiSync; v != nil && v.RelayLogFlush != "" {
		orDefault(&block(&s.MySQL.SemiSync).RelayLogFlush, v.RelayLogFlush)
	}
	if v := from.FailoverPolicy; v != nil && v.Rewind != nil {
		orDefault(&block(&s.FailoverPolicy).Rewind, new(*v.Rewind))
	}
	if v := from.Managed; v != nil && v.Services != nil && v.Services.InstanceServices != "" {
		orDefault(&block(&block(&s.Managed).Services).InstanceServices, v.Services.InstanceServices)
	}
	if v := from.Replication.GroupReplication; v != nil && v.AutoRejoinTries != nil && c.UsesGroup() {
		orDefault(&block(&s.Replication.GroupReplication).AutoRejoinTries, new(*v.AutoRejoinTries))
	}
	if v := from.Bootstrap; v != nil && v.InitDB != nil && v.InitDB.Database != "" && c.Recovery() == nil {
		orDefault(&block(&block(&s.Bootstrap).InitDB).Database, v.InitDB.Database)
	}
}

// block returns an optional part of the spec, after adding it if it is absent.
func block[T any](field **T) *T {
	if *field == nil {
		*field = new(T)
	}
	return *field
}
