package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Cluster is one MySQL primary with its replicas, seen as one thing.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName={mysql,mysqlcluster},categories={all}
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.instances,statuspath=.status.instances,selectorpath=.status.labelSelector
// +kubebuilder:printcolumn:name="Flavor",type=string,JSONPath=`.status.flavor`
// +kubebuilder:printcolumn:name="Instances",type=integer,JSONPath=`.status.instances`
// +kubebuilder:printcolumn:name="Ready",type=integer,JSONPath=`.status.readyInstances`
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Primary",type=string,JSONPath=`.status.currentPrimary`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 46",message="metadata.name: at most 46 characters, so that the names derived from it (Pods, Services, Secrets) fit into 63"
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')",message="metadata.name: a lower-case letter first, then letters, digits and '-' only (no dots): Services are named after it"
// +kubebuilder:validation:XValidation:rule=`(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.initdb) && has(self.spec.bootstrap.initdb.database) ? self.spec.bootstrap.initdb.database : 'app') == (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.initdb) && has(oldSelf.spec.bootstrap.initdb.database) ? oldSelf.spec.bootstrap.initdb.database : 'app')`,fieldPath=".spec.bootstrap",message="was used when the Cluster was made and has no effect any more: set it back"
// +kubebuilder:validation:XValidation:rule=`(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.initdb) && has(self.spec.bootstrap.initdb.owner) ? self.spec.bootstrap.initdb.owner : "") == (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.initdb) && has(oldSelf.spec.bootstrap.initdb.owner) ? oldSelf.spec.bootstrap.initdb.owner : "")`,fieldPath=".spec.bootstrap",message="was used when the Cluster was made and has no effect any more: set it back"
// +kubebuilder:validation:XValidation:rule=`(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.initdb) && has(self.spec.bootstrap.initdb.secret) && has(self.spec.bootstrap.initdb.secret.name) ? self.spec.bootstrap.initdb.secret.name : "") == (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.initdb) && has(oldSelf.spec.bootstrap.initdb.secret) && has(oldSelf.spec.bootstrap.initdb.secret.name) ? oldSelf.spec.bootstrap.initdb.secret.name : "")`,fieldPath=".spec.bootstrap",message="was used when the Cluster was made and has no effect any more: set it back"
// +kubebuilder:validation:XValidation:rule=`(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.initdb) && has(self.spec.bootstrap.initdb.postInitSQL) ? self.spec.bootstrap.initdb.postInitSQL : []) == (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.initdb) && has(oldSelf.spec.bootstrap.initdb.postInitSQL) ? oldSelf.spec.bootstrap.initdb.postInitSQL : [])`,fieldPath=".spec.bootstrap",message="was used when the Cluster was made and has no effect any more: set it back"
// +kubebuilder:validation:XValidation:rule=`(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.initdb) && has(self.spec.bootstrap.initdb.characterSet) ? self.spec.bootstrap.initdb.characterSet : "") == (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.initdb) && has(oldSelf.spec.bootstrap.initdb.characterSet) ? oldSelf.spec.bootstrap.initdb.characterSet : "")`,fieldPath=".spec.bootstrap",message="was used when the Cluster was made and has no effect any more: set it back"
// +kubebuilder:validation:XValidation:rule=`(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || (has(self.spec.bootstrap) && has(self.spec.bootstrap.initdb) && has(self.spec.bootstrap.initdb.collation) ? self.spec.bootstrap.initdb.collation : "") == (has(oldSelf.spec.bootstrap) && has(oldSelf.spec.bootstrap.initdb) && has(oldSelf.spec.bootstrap.initdb.collation) ? oldSelf.spec.bootstrap.initdb.collation : "")`,fieldPath=".spec.bootstrap",message="was used when the Cluster was made and has no effect any more: set it back"
// +kubebuilder:validation:XValidation:rule="(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || (has(self.spec.storage.storageClass) ? self.spec.storage.storageClass : has(self.spec.storage.pvcTemplate) && has(self.spec.storage.pvcTemplate.storageClassName) ? self.spec.storage.pvcTemplate.storageClassName : 'default class') == (has(oldSelf.spec.storage.storageClass) ? oldSelf.spec.storage.storageClass : has(oldSelf.spec.storage.pvcTemplate) && has(oldSelf.spec.storage.pvcTemplate.storageClassName) ? oldSelf.spec.storage.pvcTemplate.storageClassName : 'default class')",fieldPath=".spec.storage.storageClass",message="storageClass is immutable once there are data, also as pvcTemplate.storageClassName, because existing volumes cannot change it: set it back"
// +kubebuilder:validation:XValidation:rule="(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || quantity(string(self.spec.storage.size)).compareTo(quantity(string(oldSelf.spec.storage.size))) >= 0",fieldPath=".spec.storage.size",message="size can only grow once there are data, because volumes do not shrink: set it back"
// +kubebuilder:validation:XValidation:rule="(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || !has(self.spec.binlogStorage) || !has(oldSelf.spec.binlogStorage) || (has(self.spec.binlogStorage.storageClass) ? self.spec.binlogStorage.storageClass : has(self.spec.binlogStorage.pvcTemplate) && has(self.spec.binlogStorage.pvcTemplate.storageClassName) ? self.spec.binlogStorage.pvcTemplate.storageClassName : 'default class') == (has(oldSelf.spec.binlogStorage.storageClass) ? oldSelf.spec.binlogStorage.storageClass : has(oldSelf.spec.binlogStorage.pvcTemplate) && has(oldSelf.spec.binlogStorage.pvcTemplate.storageClassName) ? oldSelf.spec.binlogStorage.pvcTemplate.storageClassName : 'default class')",fieldPath=".spec.binlogStorage.storageClass",message="storageClass is immutable once there are data, also as pvcTemplate.storageClassName, because existing volumes cannot change it: set it back"
// +kubebuilder:validation:XValidation:rule="(!has(oldSelf.status) || !has(oldSelf.status.establishedAt) && !has(oldSelf.status.currentPrimary)) || !has(self.spec.binlogStorage) || !has(oldSelf.spec.binlogStorage) || quantity(string(self.spec.binlogStorage.size)).compareTo(quantity(string(oldSelf.spec.binlogStorage.size))) >= 0",fieldPath=".spec.binlogStorage.size",message="size can only grow once there are data, because volumes do not shrink: set it back"
// +kubebuilder:validation:XValidation:rule=`(has(self.status) && has(self.status.currentPrimaryGeneration) ? self.status.currentPrimaryGeneration : 0) == (has(oldSelf.status) && has(oldSelf.status.currentPrimaryGeneration) ? oldSelf.status.currentPrimaryGeneration : 0) || ((has(self.status) && has(self.status.currentPrimaryGeneration) ? self.status.currentPrimaryGeneration : 0) == (has(oldSelf.status) && has(oldSelf.status.currentPrimaryGeneration) ? oldSelf.status.currentPrimaryGeneration : 0) + 1 && (has(self.status) && has(self.status.currentPrimary) ? self.status.currentPrimary : "") != "")`,fieldPath=".status.currentPrimaryGeneration",message="currentPrimaryGeneration grows by exactly one, with a promotion"
// +kubebuilder:validation:XValidation:rule=`(has(self.status) && has(self.status.currentPrimary) ? self.status.currentPrimary : "") == (has(oldSelf.status) && has(oldSelf.status.currentPrimary) ? oldSelf.status.currentPrimary : "") || (has(self.status) && has(self.status.currentPrimaryGeneration) ? self.status.currentPrimaryGeneration : 0) == (has(oldSelf.status) && has(oldSelf.status.currentPrimaryGeneration) ? oldSelf.status.currentPrimaryGeneration : 0) + 1`,fieldPath=".status.currentPrimary",message="is written by the instance that is promoted: to move the role write targetPrimary, or use kubectl cnmsql promote"
// +kubebuilder:validation:XValidation:rule=`self.?status.?currentPrimaryGeneration.orValue(0) <= oldSelf.?status.?currentPrimaryGeneration.orValue(0) || (oldSelf.?status.?primaryTransition.hasValue() ? oldSelf.status.primaryTransition.to == self.status.?currentPrimary.orValue("") && oldSelf.status.primaryTransition.generation == self.status.currentPrimaryGeneration : oldSelf.?status.?currentPrimary.orValue("") == "")`,fieldPath=".status.currentPrimary",message="becomes the instance that status.primaryTransition names, in that generation: to move the role write targetPrimary, or use kubectl cnmsql promote"
// +kubebuilder:validation:XValidation:rule=`!has(self.status) || !has(self.status.targetPrimary) || self.status.targetPrimary == "" || has(oldSelf.status) && has(oldSelf.status.targetPrimary) && self.status.targetPrimary == oldSelf.status.targetPrimary || has(self.status.currentPrimary) && self.status.targetPrimary == self.status.currentPrimary || has(self.status.primaryTransition) && self.status.targetPrimary == self.status.primaryTransition.to || has(self.status.instanceNames) && self.status.targetPrimary in self.status.instanceNames`,fieldPath=".status.targetPrimary",message="there is no such instance: name one of status.instanceNames"
type Cluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is what is wanted.
	Spec ClusterSpec `json:"spec"`
	// Status is what was last seen and decided.
	// +optional
	Status ClusterStatus `json:"status,omitempty"`
}

// ClusterList is a list of Clusters.
//
// +kubebuilder:object:root=true
type ClusterList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Cluster `json:"items"`
}

// ClusterSpec is what the user wants.
//
// +kubebuilder:validation:XValidation:rule="(has(self.flavor) ? self.flavor : 'mysql') == (has(oldSelf.flavor) ? oldSelf.flavor : 'mysql')",message="flavor is immutable, because the data is of that kind of server: set it back, or make a new Cluster"
// +kubebuilder:validation:XValidation:rule="(has(self.replication) && has(self.replication.mode) ? self.replication.mode : 'async') == (has(oldSelf.replication) && has(oldSelf.replication.mode) ? oldSelf.replication.mode : 'async')",message="replication.mode is immutable: set it back, or make a new Cluster"
// +kubebuilder:validation:XValidation:rule="has(self.binlogStorage) == has(oldSelf.binlogStorage)",message="binlogStorage cannot be added or removed later, because existing instances have their binary and relay logs, with transactions that are not applied yet, in the other place: set it back, or make a new Cluster"
// +kubebuilder:validation:XValidation:rule="!has(self.minSyncReplicas) || !has(self.maxSyncReplicas) || self.maxSyncReplicas == 0 || self.minSyncReplicas <= self.maxSyncReplicas",message="minSyncReplicas must not exceed maxSyncReplicas: lower it or raise maxSyncReplicas"
// +kubebuilder:validation:XValidation:rule="!has(self.maxSyncReplicas) || self.maxSyncReplicas == 0 || self.maxSyncReplicas < self.instances",message="maxSyncReplicas must be below instances: the primary cannot acknowledge to itself"
// +kubebuilder:validation:XValidation:rule="!has(self.minSyncReplicas) || self.minSyncReplicas == 0 || self.minSyncReplicas < self.instances",message="minSyncReplicas must be below instances: the primary cannot acknowledge to itself"
// +kubebuilder:validation:XValidation:rule="!has(self.mysql) || !has(self.mysql.semiSync) || !has(self.mysql.semiSync.enabled) || !self.mysql.semiSync.enabled || (has(self.minSyncReplicas) && self.minSyncReplicas >= 1)",message="mysql.semiSync.enabled needs minSyncReplicas of at least 1: the number of replicas that must acknowledge each commit"
// +kubebuilder:validation:XValidation:rule="!has(self.enablePrimaryLease) || self.enablePrimaryLease || self.instances == 1",message="enablePrimaryLease: false is for a single instance, because without the lease nobody could tell whether a primary that is not heard still accepts writes: set it to true, or instances to 1"
// +kubebuilder:validation:XValidation:rule="!has(self.smartShutdownTimeout) || self.smartShutdownTimeout < (has(self.maxStopDelay) ? self.maxStopDelay : 1800)",fieldPath=".smartShutdownTimeout",message="must be below maxStopDelay, after which the server is killed: lower it, or raise maxStopDelay"
// +kubebuilder:validation:XValidation:rule="!has(self.failoverPolicy) || !has(self.failoverPolicy.maxReplicationLag) || !has(self.replication) || !has(self.replication.heartbeat) || !has(self.replication.heartbeat.enabled) || self.replication.heartbeat.enabled",fieldPath=".failoverPolicy.maxReplicationLag",message="needs the heartbeat, by which the lag is measured: enable spec.replication.heartbeat, or leave it out"
// +kubebuilder:validation:XValidation:rule="!has(self.failoverPolicy) || !has(self.failoverPolicy.maxReplicationLag) || duration(self.failoverPolicy.maxReplicationLag) >= duration(self.?replication.?heartbeat.?interval.orValue('1s'))",fieldPath=".failoverPolicy.maxReplicationLag",message="must be at least one interval of the heartbeat (1s by default): a replica that is not behind is measured to be up to one interval behind"
// +kubebuilder:validation:XValidation:rule="self.?securityContext.?runAsUser.orValue(999) != 0",fieldPath=".securityContext.runAsUser",message="the server does not run as root: use another user, in the published images 999, or leave it out"
// +kubebuilder:validation:XValidation:rule="self.?podSecurityContext.?runAsUser.orValue(999) != 0 || self.?securityContext.?runAsUser.hasValue()",fieldPath=".podSecurityContext.runAsUser",message="the server does not run as root: use another user, in the published images 999, or leave it out"
type ClusterSpec struct {
	// Description is a free text for people.
	// +optional
	Description string `json:"description,omitempty"`

	// InheritedMetadata is added to every object that the operator makes for this Cluster.
	// It never changes selectors, and it cannot replace the operator's own labels and annotations. A change
	// reaches Services, ServiceAccounts, Roles and certificates at once, but neither the Pods, volume claims,
	// Secrets and the Lease that exist (Pods get it when they are made anew) nor the condition UpToDate: metadata
	// is no reason to restart a server.
	// +optional
	InheritedMetadata *EmbeddedMetadata `json:"inheritedMetadata,omitempty"`

	// Flavor is the kind of server. Immutable. Default: mysql (MySQL and Percona Server).
	// +kubebuilder:validation:Enum=mysql
	// +optional
	Flavor Flavor `json:"flavor,omitempty"`

	// ImageName is the container image that holds the server, as published: MySQL or Percona Server,
	// 8.0.26 or later. Default: mysql:9.7.
	// +kubebuilder:validation:MinLength=1
	// +optional
	ImageName string `json:"imageName,omitempty"`

	// ImagePullPolicy applies to the server's image. Default: IfNotPresent.
	// +kubebuilder:validation:Enum=Always;IfNotPresent;Never
	// +optional
	ImagePullPolicy corev1.PullPolicy `json:"imagePullPolicy,omitempty"`

	// ImagePullSecrets name the Secrets for pulling images, in the Cluster's namespace.
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`

	// Instances is the number of servers: one primary, the others replicas. Three or more give a meaningful
	// automatic failover. Lowering it removes Pods, never volumes.
	// +kubebuilder:default=1
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	Instances int32 `json:"instances"`

	// MinSyncReplicas is how many replicas must acknowledge each commit when semi-synchronous replication is
	// on. Below instances. Default: 0.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MinSyncReplicas int32 `json:"minSyncReplicas,omitempty"`

	// MaxSyncReplicas is the most that minSyncReplicas may be: a larger one is refused. It bounds what others may change, and
	// makes no commit wait: the primary waits for minSyncReplicas, never for more. Below instances. Default: 0, no such bound.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxSyncReplicas int32 `json:"maxSyncReplicas,omitempty"`

	// MySQL is the servers' configuration.
	// +optional
	MySQL MySQLConfiguration `json:"mysql,omitempty"`

	// Replication is how instances follow the primary.
	// +optional
	Replication ReplicationConfiguration `json:"replication,omitempty"`

	// Storage is the volume of each instance: its data and, without binlogStorage, its binary logs.
	Storage StorageConfiguration `json:"storage"`

	// BinlogStorage, when given, is a second volume of each instance, for its binary and relay logs.
	// Given when the Cluster is made, or never: it can be neither added nor removed later.
	// +optional
	BinlogStorage *StorageConfiguration `json:"binlogStorage,omitempty"`

	// Bootstrap is how the first instance gets its data. Used once: immutable from the first primary on.
	// +optional
	Bootstrap *BootstrapConfiguration `json:"bootstrap,omitempty"`

	// Backup is where and how the Cluster is backed up. Default: no backups.
	// +optional
	Backup *BackupConfiguration `json:"backup,omitempty"`

	// ExternalClusters are the stores of other Clusters, for bootstrap.recovery.source.
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=name
	// +optional
	ExternalClusters []ExternalCluster `json:"externalClusters,omitempty"`

	// RootPasswordSecret names an existing Secret whose key "password" is root's password. It is given to the
	// server when the first instance is initialised; what the Secret says later, or another one named here, changes no
	// password: ALTER USER does, on the primary. Default: a generated one, <cluster>-root.
	// +optional
	RootPasswordSecret *corev1.LocalObjectReference `json:"rootPasswordSecret,omitempty"`

	// EnableSuperuserAccess lets root log in over the network, at the time the first instance is
	// initialised. A later change makes or removes no account: on the primary, DROP USER root@'%' keeps root out. Default:
	// false, root logs in from within the Pod only.
	// +optional
	EnableSuperuserAccess bool `json:"enableSuperuserAccess,omitempty"`

	// Certificates is how the servers prove who they are.
	// +optional
	Certificates *CertificatesConfiguration `json:"certificates,omitempty"`

	// Resources of the server's container. The memory limit also sizes the InnoDB buffer pool, unless
	// mysql.parameters does. Default: a tenth of a processor is requested, and nothing is limited. Set it where a
	// LimitRange of the namespace demands a larger request.
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitempty"`

	// Affinity is where Pods are placed. Default: Pods of one Cluster prefer different nodes.
	// +optional
	Affinity AffinityConfiguration `json:"affinity,omitempty"`

	// TopologySpreadConstraints are passed to the Pods as they are.
	// +optional
	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`

	// PriorityClassName is passed to the Pods.
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`

	// SchedulerName is passed to the Pods.
	// +optional
	SchedulerName string `json:"schedulerName,omitempty"`

	// Env is added to the server's container. Names beginning with CNMSQL_ or MYSQL are refused.
	// +kubebuilder:validation:XValidation:rule="self.all(e, !e.name.startsWith('CNMSQL_') && !e.name.startsWith('MYSQL'))",message="env: names beginning with CNMSQL_ or MYSQL are the operator's"
	// +optional
	Env []corev1.EnvVar `json:"env,omitempty"`

	// EnvFrom is added to the server's container.
	// +kubebuilder:validation:XValidation:rule="self.all(e, has(e.configMapRef) != has(e.secretRef))",message="envFrom: each names either a ConfigMap (configMapRef) or a Secret (secretRef)"
	// +optional
	EnvFrom []corev1.EnvFromSource `json:"envFrom,omitempty"`

	// PodSecurityContext replaces the Pods' security context. Default: non-root (uid and gid 999), RuntimeDefault seccomp.
	// +optional
	PodSecurityContext *corev1.PodSecurityContext `json:"podSecurityContext,omitempty"`

	// SecurityContext replaces the containers' security context. Default: no privileges, read-only root file system.
	// +optional
	SecurityContext *corev1.SecurityContext `json:"securityContext,omitempty"`

	// ServiceAccountTemplate adds labels and annotations to the instances' ServiceAccounts.
	// +optional
	ServiceAccountTemplate *ServiceAccountTemplate `json:"serviceAccountTemplate,omitempty"`

	// MaxStartDelay is how many seconds a server may take to accept connections (crash recovery included)
	// before its container is restarted. Default: 3600.
	// +kubebuilder:validation:Minimum=10
	// +optional
	MaxStartDelay int32 `json:"maxStartDelay,omitempty"`

	// MaxStopDelay is how many seconds a server may take to stop cleanly before it is killed. It is the Pod's
	// grace period. Default: 1800.
	// +kubebuilder:validation:Minimum=10
	// +optional
	MaxStopDelay int32 `json:"maxStopDelay,omitempty"`

	// SmartShutdownTimeout is how many seconds a stopping primary waits for the operator to move the role
	// to a replica before it steps down by itself. Default: 30, or half of maxStopDelay if that is less. Must be below maxStopDelay.
	// +kubebuilder:validation:Minimum=0
	// +optional
	SmartShutdownTimeout *int32 `json:"smartShutdownTimeout,omitempty"`

	// MaxSwitchoverDelay is how many seconds a switchover may take before it is ended and the old primary
	// is writable again. Default: 3600.
	// +kubebuilder:validation:Minimum=1
	// +optional
	MaxSwitchoverDelay int32 `json:"maxSwitchoverDelay,omitempty"`

	// FailoverDelay is how many seconds a primary must have failed before another instance is promoted.
	// Default: 0, at once.
	// +kubebuilder:validation:Minimum=0
	// +optional
	FailoverDelay int32 `json:"failoverDelay,omitempty"`

	// EnablePrimaryLease has the primary renew its lease, without which it does not accept writes. With false, which is for
	// a single instance, it takes the lease once and does not renew it: that saves a write to the API server every
	// 5 s, and nobody could tell that it has stopped. Default: true.
	// +optional
	EnablePrimaryLease *bool `json:"enablePrimaryLease,omitempty"`

	// EnablePDB makes a disruption budget that lets one instance at a time be evicted. None is made for a single
	// instance: it would keep its node from ever being drained. Default: true.
	// +optional
	EnablePDB *bool `json:"enablePDB,omitempty"`

	// EnableSwitchoverOnDrain moves the role away from a primary whose Pod is being stopped, and from one whose node
	// is cordoned (that only where the operator may read nodes). When it is false, the primary's end is answered by a
	// failover. Default: true.
	// +optional
	EnableSwitchoverOnDrain *bool `json:"enableSwitchoverOnDrain,omitempty"`

	// NodeMaintenanceWindow lets several nodes be drained at once. Default: none.
	// +optional
	NodeMaintenanceWindow *NodeMaintenanceWindow `json:"nodeMaintenanceWindow,omitempty"`

	// Managed is what the operator keeps besides the instances.
	// +optional
	Managed *ManagedConfiguration `json:"managed,omitempty"`

	// FailoverPolicy limits what an automatic change of primary may do. Default: no limits.
	// +optional
	FailoverPolicy *FailoverPolicy `json:"failoverPolicy,omitempty"`

	// LogLevel is how much the instance managers log. warning is the same as error, and trace the same as debug.
	// Default: info.
	// +kubebuilder:validation:Enum=error;warning;info;debug;trace
	// +optional
	LogLevel LogLevel `json:"logLevel,omitempty"`
}

// NodeMaintenanceWindow is a time in which nodes are drained and come back with the volumes that they hold.
type NodeMaintenanceWindow struct {
	// InProgress holds no eviction back: no disruption budget is kept meanwhile, so that nodes can be drained whose
	// instances cannot run elsewhere, more than one at a time. The role still moves before its primary is evicted, and
	// an instance whose volume stays on a drained node is away until that node is back: writes wait where
	// acknowledgements of it are required. Default: false.
	// +optional
	InProgress bool `json:"inProgress,omitempty"`

	// ReusePVC has an instance wait for the node that its volume is on. False is refused: it would discard the data of
	// whichever instance is evicted, and a volume is only discarded when a person names the instance, by
	// kubectl cnmsql reinit. Default: true.
	// +optional
	// +kubebuilder:validation:XValidation:rule="self",message="an instance waits for its volume: leave reusePVC out, and discard the volume of an instance by name with kubectl cnmsql reinit"
	ReusePVC *bool `json:"reusePVC,omitempty"`
}

// FailoverPolicy limits what an automatic change of primary may do.
type FailoverPolicy struct {
	// MaxTransactionsBehind is how many of the transactions that the failed primary was last known to have an
	// instance may miss and still be promoted. When all miss more, nobody is. What is known of the primary may be
	// half a minute old, and older where no operator ran, so the true loss may be larger. Default: unset, no limit.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxTransactionsBehind *int64 `json:"maxTransactionsBehind,omitempty"`

	// MaxReplicationLag is how far behind the failed primary an instance that misses transactions may have been, by the
	// heartbeat, and still be promoted; one that misses nothing may be. When all were further behind, or of none it is
	// known, nobody is promoted. Needs the heartbeat. For example 30s. Default: unset, no limit.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MaxReplicationLag *metav1.Duration `json:"maxReplicationLag,omitempty"`

	// PreferredPrimary names the instances that should have the role, the most preferred first. Among candidates
	// that hold the same an election chooses by it. When a more preferred instance than the primary is fit, the
	// role moves to it in a switchover. Names of instances that do not exist are passed over.
	// +kubebuilder:validation:MaxItems=100
	// +listType=set
	// +optional
	PreferredPrimary []string `json:"preferredPrimary,omitempty"`

	// MinTimeBetweenFailovers is the brake: no automatic failover, and no automatic return to a preferred instance,
	// until this long after the last failover has settled. Meanwhile the failed primary is waited for. It does not
	// hold back what people ask for, nor the move away from a Pod that is being stopped or fenced. For example 10m.
	// Default: unset, no brake.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MinTimeBetweenFailovers *metav1.Duration `json:"minTimeBetweenFailovers,omitempty"`

	// PrimaryStabilityWindow is how long a promoted primary must have been healthy without a break for the failover
	// to count as settled. A primary that was never healthy settles with its promotion. It has no effect without
	// minTimeBetweenFailovers. For example 2m. Default: unset, settled with the promotion.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	PrimaryStabilityWindow *metav1.Duration `json:"primaryStabilityWindow,omitempty"`
}

// Flavor is a kind of server.
type Flavor string

// FlavorMySQL is MySQL and Percona Server for MySQL.
const FlavorMySQL Flavor = "mysql"

// LogLevel is how much a process logs.
type LogLevel string

// The log levels.
const (
	LogLevelError LogLevel = "error"
	LogLevelInfo  LogLevel = "info"
	LogLevelDebug LogLevel = "debug"

	// LogLevelWarning and LogLevelTrace are aliases; see Canonical.
	LogLevelWarning LogLevel = "warning"
	LogLevelTrace   LogLevel = "trace"
)

// Canonical resolves an alias to one of the three levels that processes log at.
func (l LogLevel) Canonical() LogLevel {
	switch l {
	case LogLevelWarning:
		return LogLevelError
	case LogLevelTrace:
		return LogLevelDebug
	default:
		return l
	}
}

// EmbeddedMetadata is labels and annotations for an object that something else names.
type EmbeddedMetadata struct {
	// Labels are added to those of the object.
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// Annotations are added to those of the object.
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
}

// ServiceAccountTemplate is what a user may add to a ServiceAccount.
type ServiceAccountTemplate struct {
	// +optional
	Metadata EmbeddedMetadata `json:"metadata,omitempty"`
}

// AffinityConfiguration is where Pods are placed.
type AffinityConfiguration struct {
	// EnablePodAntiAffinity keeps Pods of one Cluster apart: on different nodes, and if possible in different zones. Default: true.
	// +optional
	EnablePodAntiAffinity *bool `json:"enablePodAntiAffinity,omitempty"`

	// TopologyKey is the node label by which they are kept apart. Default: kubernetes.io/hostname.
	// +optional
	TopologyKey string `json:"topologyKey,omitempty"`

	// PodAntiAffinityType is "preferred" (the default) or "required".
	// +kubebuilder:validation:Enum=preferred;required
	// +optional
	PodAntiAffinityType string `json:"podAntiAffinityType,omitempty"`

	// NodeSelector is passed to the Pods.
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`

	// Tolerations are passed to the Pods.
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`

	// NodeAffinity is passed to the Pods.
	// +optional
	NodeAffinity *corev1.NodeAffinity `json:"nodeAffinity,omitempty"`

	// AdditionalPodAntiAffinity is added to the operator's own.
	// +optional
	AdditionalPodAntiAffinity *corev1.PodAntiAffinity `json:"additionalPodAntiAffinity,omitempty"`

	// AdditionalPodAffinity is passed to the Pods.
	// +optional
	AdditionalPodAffinity *corev1.PodAffinity `json:"additionalPodAffinity,omitempty"`
}
