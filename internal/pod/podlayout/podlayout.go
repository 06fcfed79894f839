// Package podlayout names the containers, volumes and paths that the operator uses in an instance's Pod, and checks
// the user's sidecars, volumes and mounts against them. The Pod builder and admission share it. It is pure.
// It also parses the quantities that users write.
package podlayout

// Names of the operator's containers.
const (
	ContainerMySQL     = "mysql"
	ContainerBootstrap = "bootstrap-controller"
)

// Names of the operator's volumes.
const (
	VolumeController     = "controller"
	VolumeData           = "data"
	VolumeBinlog         = "binlog"
	VolumeRun            = "run"
	VolumeTmp            = "tmp"
	VolumeServerTLS      = "server-tls"
	VolumeMySQLTLS       = "mysql-tls"
	VolumeReplicationTLS = "replication-tls"
	VolumeTrust          = "trust"
	VolumeCredentials    = "credentials"
	VolumeStore          = "store"
	// VolumeNoToken is an empty volume that takes the token's place in sidecars. The token can write the primary Lease.
	VolumeNoToken = "no-token"
)

// Paths in the containers.
const (
	PathController = "/controller"
	PathData       = "/var/lib/mysql"
	PathBinlog     = "/var/lib/mysql-binlog"
	PathRun        = "/run/cnmsql"
	PathTmp        = "/tmp"
	// PathSecrets is the parent directory of the mounted Secrets.
	PathSecrets = "/etc/cnmsql"
	// PathSupervisor is where a sidecar finds the instance program.
	PathSupervisor = "/.cnmsql"
	// PathToken is where Kubernetes mounts the ServiceAccount's token, unless a container has another mount there.
	PathToken = "/var/run/secrets/kubernetes.io/serviceaccount" // #nosec G101 -- a path
)
