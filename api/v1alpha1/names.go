package v1alpha1

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// MaxClusterNameLength is the longest name a Cluster may have: "-replication-tls" is the longest suffix
// that is derived from it, and a derived name has at most 63 characters.
const MaxClusterNameLength = 46

// Labels on every object that the operator creates.
const (
	// LabelCluster holds the Cluster's name.
	LabelCluster = "mysql.cnmsql.co/cluster"
	// LabelProxy on an application's Pod names the Cluster whose proxy sidecar the operator injects.
	LabelProxy = "mysql.cnmsql.co/proxy"
	// LabelInstance holds the instance's name.
	LabelInstance = "mysql.cnmsql.co/instance"
	// LabelRole holds RolePrimary or RoleReplica. It follows the role and never decides it.
	LabelRole = "mysql.cnmsql.co/role"
	// LabelRoutable is "true" on Pods that Services may route to.
	LabelRoutable = "mysql.cnmsql.co/routable"
	// LabelCurrent is "false" on the Pods of status.staleReplicas and "true" on the others. Pods get it, and the read
	// Services select it, only when that list has an entry.
	LabelCurrent = "mysql.cnmsql.co/current"
)

// Values of LabelRole.
const (
	RolePrimary = "primary"
	RoleReplica = "replica"
)

// Annotations.
const (
	// AnnotationTemplateHash on a Pod or PVC is the hash of the spec that it was created from.
	AnnotationTemplateHash = "mysql.cnmsql.co/template-hash"
	// AnnotationRoleGeneration on a Pod is the primary generation in which its role label was last set or removed. It
	// is used to reject a delayed label change from an earlier generation.
	AnnotationRoleGeneration = "mysql.cnmsql.co/role-generation"
	// AnnotationCertificates on a Pod identifies the content of its certificate Secrets. A change makes the kubelet
	// refresh the mounts immediately instead of within a minute.
	AnnotationCertificates = "mysql.cnmsql.co/certificates"
	// AnnotationCrashes on a Pod records which crashes of its server and container have an event.
	AnnotationCrashes = "mysql.cnmsql.co/crashes"
	// AnnotationSpecHash on other objects is the hash of what was last applied.
	AnnotationSpecHash = "mysql.cnmsql.co/spec-hash"
	// AnnotationHandoffGTID on the primary Lease is the last holder's gtid_executed after it became read-only.
	AnnotationHandoffGTID = "mysql.cnmsql.co/handoff-gtid"
	// AnnotationLastFailover on the Cluster is when the last automatic failover completed (RFC 3339, seconds, UTC).
	// AnnotationLastFailoverTarget is the promoted instance, and AnnotationLastFailoverGeneration its generation. They
	// are a second copy of the status fields; only the operator writes them.
	AnnotationLastFailover           = "mysql.cnmsql.co/last-failover"
	AnnotationLastFailoverTarget     = "mysql.cnmsql.co/last-failover-target"
	AnnotationLastFailoverGeneration = "mysql.cnmsql.co/last-failover-generation"
	// AnnotationAcceptLoss on the Cluster overrides a blocked failover: "<instance>=<GTID set>" promotes that instance
	// if at most those transactions are lost. The operator removes it after following or refusing it. It follows
	// each value once: "<instance>@2=<GTID set>" repeats one.
	AnnotationAcceptLoss = "mysql.cnmsql.co/accept-loss"
	// AnnotationAcceptMissingTables on the Cluster allows the promotion of a replica that lacks some of the primary's tables.
	// Its value identifies those tables; status.missingTables shows it.
	AnnotationAcceptMissingTables = "mysql.cnmsql.co/accept-missing-tables"
	// AnnotationFencing on the Cluster lists the fenced instances, separated by commas. On a Pod, "true" fences its
	// instance; the operator moves the request to the Cluster, where it outlives the Pod.
	AnnotationFencing = "mysql.cnmsql.co/fencing"
	// AnnotationReinit on the Cluster lists instances to re-clone, separated by commas. Their Pods and PVCs are deleted
	// with all their data, and they are cloned from the primary. The operator removes each name after following or
	// refusing the request. It follows each request once: "<instance>@2" is the second for that instance.
	AnnotationReinit = "mysql.cnmsql.co/reinit"
	// AnnotationRestart on the Cluster requests a rolling restart whenever its value changes; the value is usually a
	// time. "c1-2,c1-3@<text>" restarts only those instances. A Pod carries the value from when it was created.
	AnnotationRestart = "mysql.cnmsql.co/restart"
	// AnnotationHibernation on the Cluster, set to "on", stops all instances and keeps their data. The Pods are
	// recreated when it is "off" or removed.
	AnnotationHibernation = "mysql.cnmsql.co/hibernation"
	// AnnotationHandoffAttempt is the transition attempt for which AnnotationHandoffGTID was recorded.
	AnnotationHandoffAttempt = "mysql.cnmsql.co/handoff-attempt"
	// AnnotationLeaseGrant on the primary Lease has the terms on which the holder pauses its server without grants of its
	// replicas. Only such a Lease is taken over before it expires.
	AnnotationLeaseGrant = "mysql.cnmsql.co/grant"
	// AnnotationLeaseKept on the primary Lease is "true" if the holder does not renew it, so it never expires.
	AnnotationLeaseKept = "mysql.cnmsql.co/kept"
	// AnnotationLeaseBoot on the primary Lease identifies the instance manager process that acquired it. When a
	// container's termination message has the same ID, that server can no longer write, and the operator releases the
	// Lease.
	AnnotationLeaseBoot = "mysql.cnmsql.co/boot"
	// AnnotationReasserted on the primary Lease is when a primary last made its server writable again after another
	// client made it read-only (RFC 3339).
	AnnotationReasserted = "mysql.cnmsql.co/reasserted"
)

// Ports of an instance.
const (
	PortMySQL   = 3306
	PortControl = 8443
	PortProbes  = 8080
	PortMetrics = 9187
)

// PrimaryLeaseTTL is how long the primary lease lasts without a renewal. The holder's own deadlines lie below
// it, and an observer counts it from when the observer itself last saw the Lease change.
const PrimaryLeaseTTL = 15 * time.Second

// Keys in Secrets.
const (
	SecretKeyUsername = "username"
	SecretKeyPassword = "password"
)

// Keys of the Secret with the trusted CAs: for the control API, for server certificates and for MySQL client
// certificates.
const (
	TrustControl = "control.crt"
	TrustServers = "servers.crt"
	TrustClients = "clients.crt"
)

// SecretKeyCA is the key of the signing CA in a certificate Secret.
const SecretKeyCA = "ca.crt"

// The operator's internal MySQL accounts.
const (
	AccountControl     = "cnmsql_control"
	AccountReplication = "cnmsql_replication"
)

// ReservedAccount reports whether an account name is reserved by MySQL or the operator.
func ReservedAccount(name string) bool {
	name = strings.ToLower(name)
	return name == "root" || strings.HasPrefix(name, "mysql.") || strings.HasPrefix(name, "cnmsql_")
}

// Subjects (common names) of the client certificates.
const (
	SubjectControl     = "cnmsql-control"
	SubjectReplication = "cnmsql-replication"
)

// InstanceName is the name of the instance with ordinal n: of its Pod, its PVC and its headless Service.
func (c *Cluster) InstanceName(n int32) string { return fmt.Sprintf("%s-%d", c.Name, n) }

// InstanceOrdinal is the inverse of InstanceName; false when the name is not one of this Cluster's instances.
func (c *Cluster) InstanceOrdinal(name string) (int32, bool) { return InstanceOrdinal(c.Name, name) }

// InstanceOrdinal returns the ordinal of an instance of the named Cluster; false if the name is not one of its
// instances.
func InstanceOrdinal(cluster, instance string) (int32, bool) {
	digits, ok := strings.CutPrefix(instance, cluster+"-")
	if !ok || digits == "" || digits[0] == '0' || digits[0] == '+' {
		return 0, false
	}
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil || n < 1 {
		return 0, false
	}
	return int32(n), true
}

// ServerID is the server_id of the instance with ordinal n.
func ServerID(n int32) uint32 { return uint32(n) }

// BinlogPVCName is the PVC for an instance's binary logs, if binlogStorage is set.
func BinlogPVCName(instance string) string { return instance + "-binlog" }

// InstanceServiceAccountName is the identity of an instance.
func InstanceServiceAccountName(instance string) string { return instance + "-instance" }

// ServerTLSSecretName is the Secret with an instance's server certificate.
func ServerTLSSecretName(instance string) string { return instance + "-server-tls" }

// ServiceName is the name of the Service for a role ("rw", "ro" or "r"), or of an additional Service.
func (c *Cluster) ServiceName(name string) string { return c.Name + "-" + name }

// PDBName is the disruption budget of the instances.
func (c *Cluster) PDBName() string { return c.Name }

// LeaseName is the Lease of the primary role.
func (c *Cluster) LeaseName() string { return LeaseName(c.Name) }

// LeaseName is the Lease of the primary role in the Cluster of this name.
func LeaseName(cluster string) string { return cluster + "-primary" }

// CASecretName is the Secret with the Cluster's CA.
func (c *Cluster) CASecretName() string { return c.Name + "-ca" }

// ReplicationTLSSecretName is the Secret with the certificate that is issued for replicas to log in to the primary.
func (c *Cluster) ReplicationTLSSecretName() string { return c.Name + "-replication-tls" }

// ClientTLSSecretName is the Secret with the operator's client certificate for the instances.
func (c *Cluster) ClientTLSSecretName() string { return c.Name + "-client-tls" }

// MySQLTLSSecretName is the Secret with the certificate that an instance's mysqld presents: issued by the Cluster's CA,
// issued by another issuer, or user-provided.
func (c *Cluster) MySQLTLSSecretName(instance string) string {
	switch s := c.Spec.Certificates; {
	case s == nil:
	case s.ServerTLSSecret != nil:
		return s.ServerTLSSecret.Name
	case s.IssuerRef != nil || s.ServerCASecret != nil:
		return instance + "-mysql-tls"
	}
	return ServerTLSSecretName(instance)
}

// ReplicaTLSSecretName is the Secret with the certificate that replicas log in with: issued by the Cluster's CA, issued
// by the user's CA, or user-provided.
func (c *Cluster) ReplicaTLSSecretName() string {
	switch s := c.Spec.Certificates; {
	case s == nil:
	case s.ReplicationTLSSecret != nil:
		return s.ReplicationTLSSecret.Name
	case s.ClientCASecret != nil:
		return c.SignedReplicaTLSSecretName()
	}
	return c.ReplicationTLSSecretName()
}

// SignedReplicaTLSSecretName is the Secret with the replication certificate that the user's CA signs.
func (c *Cluster) SignedReplicaTLSSecretName() string { return c.Name + "-replica-tls" }

// TrustSecretName is the Secret with the CAs that the Cluster trusts.
func (c *Cluster) TrustSecretName() string { return c.Name + "-trust" }

// RootSecretName is the Secret with root's password.
func (c *Cluster) RootSecretName() string {
	if c.Spec.RootPasswordSecret != nil && c.Spec.RootPasswordSecret.Name != "" {
		return c.Spec.RootPasswordSecret.Name
	}
	return c.Name + "-root"
}

// AppSecretName is the Secret with the application's account.
func (c *Cluster) AppSecretName() string {
	if b := c.Spec.Bootstrap; b != nil && b.InitDB != nil && b.InitDB.Secret != nil && b.InitDB.Secret.Name != "" {
		return b.InitDB.Secret.Name
	}
	if r := c.Recovery(); r != nil && r.Secret != nil && r.Secret.Name != "" {
		return r.Secret.Name
	}
	return c.Name + "-app"
}

// ControlSecretName is the Secret with the instance manager's own account.
func (c *Cluster) ControlSecretName() string { return c.Name + "-control" }

// ReplicationSecretName is the Secret with the replication account.
func (c *Cluster) ReplicationSecretName() string { return c.Name + "-replication" }

// InstanceHost is the name under which other Pods reach an instance: its headless Service.
func (c *Cluster) InstanceHost(instance string) string { return InstanceHost(c.Namespace, instance) }

// InstanceHost is the name under which other Pods reach an instance in this namespace.
func InstanceHost(namespace, instance string) string { return instance + "." + namespace + ".svc" }

// Selector is the labels that all Pods of this Cluster carry.
func (c *Cluster) Selector() map[string]string { return map[string]string{LabelCluster: c.Name} }

// LeaseHolder is an instance's identity on the Lease. A recreated Pod is a different holder.
func LeaseHolder(instance, podUID string) string { return instance + "/" + podUID }

// HolderInstance is the instance that a Lease holder names.
func HolderInstance(holder string) string {
	name, _, _ := strings.Cut(holder, "/")
	return name
}
