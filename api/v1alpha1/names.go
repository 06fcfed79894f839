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

// Labels on everything that the operator makes.
const (
	// LabelCluster holds the Cluster's name.
	LabelCluster = "mysql.cnmsql.co/cluster"
	// LabelInstance holds the instance's name.
	LabelInstance = "mysql.cnmsql.co/instance"
	// LabelRole holds RolePrimary or RoleReplica, after the fact.
	LabelRole = "mysql.cnmsql.co/role"
	// LabelRoutable is "true" on Pods that Services may lead to.
	LabelRoutable = "mysql.cnmsql.co/routable"
)

// Values of LabelRole.
const (
	RolePrimary = "primary"
	RoleReplica = "replica"
)

// Annotations.
const (
	// AnnotationTemplateHash on a Pod or a volume claim is the hash of the specification it was made with.
	AnnotationTemplateHash = "mysql.cnmsql.co/template-hash"
	// AnnotationRoleGeneration on a Pod is the generation of the primary in which its role was last shown or withdrawn. A
	// change of its role that was asked for earlier, and arrives late, is refused by it.
	AnnotationRoleGeneration = "mysql.cnmsql.co/role-generation"
	// AnnotationCertificates on a Pod tells one content of the Secrets with its certificates from another. A kubelet that sees
	// it change mounts what the Secrets hold at once, and not within its minute.
	AnnotationCertificates = "mysql.cnmsql.co/certificates"
	// AnnotationSpecHash on other objects is the hash of what was last applied.
	AnnotationSpecHash = "mysql.cnmsql.co/spec-hash"
	// AnnotationHandoffGTID on the primary Lease is what the last holder had executed when it had become read-only.
	AnnotationHandoffGTID = "mysql.cnmsql.co/handoff-gtid"
	// AnnotationLastFailover on the Cluster is when the last automatic promotion was completed (RFC 3339, seconds,
	// UTC), AnnotationLastFailoverTarget who was promoted, AnnotationLastFailoverGeneration in which generation.
	// They are the second copy of what the status says; the operator alone writes them.
	AnnotationLastFailover           = "mysql.cnmsql.co/last-failover"
	AnnotationLastFailoverTarget     = "mysql.cnmsql.co/last-failover-target"
	AnnotationLastFailoverGeneration = "mysql.cnmsql.co/last-failover-generation"
	// AnnotationAcceptLoss on the Cluster is a person's decision where no instance may be promoted safely:
	// "<instance>=<GTID set>" promotes that instance if no more than those transactions are lost by it. The operator
	// removes it once it was followed or refused.
	AnnotationAcceptLoss = "mysql.cnmsql.co/accept-loss"
	// AnnotationFencing on the Cluster names the instances that are fenced, separated by commas. On a Pod, "true" asks for
	// its instance; the operator moves that to the Cluster, where it outlives the Pod.
	AnnotationFencing = "mysql.cnmsql.co/fencing"
	// AnnotationReinit on the Cluster names the instances that a person wants made anew, separated by commas: their Pods
	// and their volume claims are deleted, with all that is in them, and they are cloned from the primary. The operator
	// takes each name out once that was done, or refused.
	AnnotationReinit = "mysql.cnmsql.co/reinit"
	// AnnotationRestart on the Cluster asks for its instances to be restarted, one after the other: any text that it had not
	// before, usually the time. "c1-2,c1-3@<text>" means these alone. A Pod has the one that there was when it was made.
	AnnotationRestart = "mysql.cnmsql.co/restart"
	// AnnotationHibernation on the Cluster, "on", asks for all its instances to be stopped, with everything that they have kept.
	// They are made again when it is "off" or removed.
	AnnotationHibernation = "mysql.cnmsql.co/hibernation"
	// AnnotationHandoffAttempt is the transition for which that was recorded.
	AnnotationHandoffAttempt = "mysql.cnmsql.co/handoff-attempt"
	// AnnotationLeaseKept on the primary Lease, "true", says that its holder does not renew it: it never expires.
	AnnotationLeaseKept = "mysql.cnmsql.co/kept"
	// AnnotationLeaseBoot on the primary Lease identifies the manager process that took it. The container in which it ran names
	// the same in its termination message: then nothing of it writes any more, and the operator gives the Lease back.
	AnnotationLeaseBoot = "mysql.cnmsql.co/boot"
	// AnnotationReasserted on the primary Lease is when a primary last opened its running server again that somebody
	// else had made read-only, in RFC 3339.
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

// Keys of the Secret with trusted authorities: those of the managers' and the operator's certificates, those of the servers'
// and those of the certificates that clients of the servers show.
const (
	TrustControl = "control.crt"
	TrustServers = "servers.crt"
	TrustClients = "clients.crt"
)

// SecretKeyCA is where a Secret with a certificate has the authority that signed it.
const SecretKeyCA = "ca.crt"

// Accounts of the operator's own in every server.
const (
	AccountControl     = "cnmsql_control"
	AccountReplication = "cnmsql_replication"
)

// ReservedAccount reports whether an account of this name is the server's or the operator's own.
func ReservedAccount(name string) bool {
	name = strings.ToLower(name)
	return name == "root" || strings.HasPrefix(name, "mysql.") || strings.HasPrefix(name, "cnmsql_")
}

// Subjects (common names) of the client certificates.
const (
	SubjectControl     = "cnmsql-control"
	SubjectReplication = "cnmsql-replication"
)

// InstanceName is the name of the instance with ordinal n: of its Pod, its volume claim and its headless Service.
func (c *Cluster) InstanceName(n int32) string { return fmt.Sprintf("%s-%d", c.Name, n) }

// InstanceOrdinal is the inverse of InstanceName; false when the name is not one of this Cluster's instances.
func (c *Cluster) InstanceOrdinal(name string) (int32, bool) { return InstanceOrdinal(c.Name, name) }

// InstanceOrdinal is that of an instance of the Cluster of this name; false when it is none.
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

// BinlogPVCName is the claim for an instance's binary logs, where binlogStorage is given.
func BinlogPVCName(instance string) string { return instance + "-binlog" }

// InstanceServiceAccountName is the identity of an instance.
func InstanceServiceAccountName(instance string) string { return instance + "-instance" }

// ServerTLSSecretName is the Secret with an instance's server certificate.
func ServerTLSSecretName(instance string) string { return instance + "-server-tls" }

// ServiceName is the Service for a role, "rw", "ro" or "r", or the additional one of a name.
func (c *Cluster) ServiceName(name string) string { return c.Name + "-" + name }

// PDBName is the disruption budget of the instances.
func (c *Cluster) PDBName() string { return c.Name }

// LeaseName is the Lease of the primary role.
func (c *Cluster) LeaseName() string { return LeaseName(c.Name) }

// LeaseName is the Lease of the primary role in the Cluster of this name.
func LeaseName(cluster string) string { return cluster + "-primary" }

// CASecretName is the Secret with the Cluster's certificate authority.
func (c *Cluster) CASecretName() string { return c.Name + "-ca" }

// ReplicationTLSSecretName is the Secret with the certificate that is issued for replicas to log in to the primary.
func (c *Cluster) ReplicationTLSSecretName() string { return c.Name + "-replication-tls" }

// ClientTLSSecretName is the Secret with the certificate by which the operator talks to instances.
func (c *Cluster) ClientTLSSecretName() string { return c.Name + "-client-tls" }

// MySQLTLSSecretName is the Secret with the certificate that an instance's server shows: the instance's own, or one from
// another issuer, or the user's.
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

// ReplicaTLSSecretName is the Secret with the certificate by which replicas log in: the Cluster's own, or one from an authority
// of the user's, or the user's.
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

// SignedReplicaTLSSecretName is the Secret with the replicas' certificate that an authority of the user's signs.
func (c *Cluster) SignedReplicaTLSSecretName() string { return c.Name + "-replica-tls" }

// TrustSecretName is the Secret with the authorities that the parts of the Cluster trust.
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

// LeaseHolder is an instance's identity on the Lease. A Pod made anew is another holder.
func LeaseHolder(instance, podUID string) string { return instance + "/" + podUID }

// HolderInstance is the instance that a Lease holder names.
func HolderInstance(holder string) string {
	name, _, _ := strings.Cut(holder, "/")
	return name
}
