package objects

import (
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/hostsfile"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

func volumes(c *api.Cluster, instance string) []corev1.Volume {
	list := []corev1.Volume{claim(podlayout.VolumeData, instance)}
	if c.Spec.BinlogStorage != nil {
		list = append(list, claim(podlayout.VolumeBinlog, api.BinlogPVCName(instance)))
	}
	return append(list,
		scratch(podlayout.VolumeController), scratch(podlayout.VolumeRun), scratch(podlayout.VolumeTmp),
		certificate(c, podlayout.VolumeServerTLS, api.ServerTLSSecretName(instance), api.SecretKeyCA),
		certificate(c, podlayout.VolumeMySQLTLS, c.MySQLTLSSecretName(instance)),
		certificate(c, podlayout.VolumeReplicationTLS, c.ReplicaTLSSecretName()),
		trust(c),
		credentials(c),
		store(c),
	)
}

func mounts(c *api.Cluster) []corev1.VolumeMount {
	list := []corev1.VolumeMount{{Name: podlayout.VolumeData, MountPath: podlayout.PathData}}
	if c.Spec.BinlogStorage != nil {
		list = append(list, corev1.VolumeMount{Name: podlayout.VolumeBinlog, MountPath: podlayout.PathBinlog})
	}
	return append(list,
		corev1.VolumeMount{Name: podlayout.VolumeController, MountPath: podlayout.PathController, ReadOnly: true},
		corev1.VolumeMount{Name: podlayout.VolumeRun, MountPath: podlayout.PathRun},
		corev1.VolumeMount{Name: podlayout.VolumeTmp, MountPath: podlayout.PathTmp},
		corev1.VolumeMount{Name: podlayout.VolumeServerTLS, MountPath: PathServerTLS, ReadOnly: true},
		corev1.VolumeMount{Name: podlayout.VolumeMySQLTLS, MountPath: PathMySQLTLS, ReadOnly: true},
		corev1.VolumeMount{Name: podlayout.VolumeReplicationTLS, MountPath: PathReplicationTLS, ReadOnly: true},
		corev1.VolumeMount{Name: podlayout.VolumeTrust, MountPath: PathTrust, ReadOnly: true},
		corev1.VolumeMount{Name: podlayout.VolumeCredentials, MountPath: PathCredentials, ReadOnly: true},
		corev1.VolumeMount{Name: podlayout.VolumeStore, MountPath: protocol.StoreDir, ReadOnly: true},
	)
}

// mountHosts replaces the kubelet's /etc/hosts with the init container's writable copy, in which the instance manager
// lists a replica's new source. A mount of the user's at that path takes precedence.
func mountHosts(server *corev1.Container) {
	if !slices.ContainsFunc(server.VolumeMounts, func(m corev1.VolumeMount) bool { return path.Clean(m.MountPath) == hostsfile.Path }) {
		server.VolumeMounts = append(server.VolumeMounts, corev1.VolumeMount{Name: podlayout.VolumeController, MountPath: hostsfile.Path, SubPath: hostsfile.Name})
	}
}

func claim(name, pvc string) corev1.Volume {
	return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: pvc},
	}}
}

func scratch(name string) corev1.Volume {
	return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}
}

// certificate mounts a certificate, its key, and further keys of its Secret. The Pod starts only if all of them exist.
func certificate(c *api.Cluster, name, secret string, further ...string) corev1.Volume {
	source := &corev1.SecretVolumeSource{SecretName: secret, DefaultMode: secretMode(c)}
	for _, key := range append(further, corev1.TLSCertKey, corev1.TLSPrivateKeyKey) {
		source.Items = append(source.Items, corev1.KeyToPath{Key: key, Path: key})
	}
	return corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{Secret: source}}
}

// trust mounts the trusted CAs. The volume is optional, because the Cluster's CA comes with the instance's certificate.
func trust(c *api.Cluster) corev1.Volume {
	return corev1.Volume{Name: podlayout.VolumeTrust, VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{
		SecretName: c.TrustSecretName(), DefaultMode: secretMode(c), Optional: new(true),
	}}}
}

// store mounts the settings of the backup stores. Every Pod has it, so that enabling backups needs no restart.
func store(c *api.Cluster) corev1.Volume {
	return corev1.Volume{Name: podlayout.VolumeStore, VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{
		SecretName: c.StoreSecretName(), DefaultMode: secretMode(c), Optional: new(true),
	}}}
}

// credentials projects one directory for each account. Root and the application are optional: their passwords are
// needed to initialize a server, but never to start it.
func credentials(c *api.Cluster) corev1.Volume {
	root := account("root", c.RootSecretName(), api.SecretKeyUsername, api.SecretKeyPassword)
	app := account("app", c.AppSecretName(), api.SecretKeyUsername, api.SecretKeyPassword)
	root.Secret.Optional, app.Secret.Optional = new(true), new(true)
	return corev1.Volume{Name: podlayout.VolumeCredentials, VolumeSource: corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{
		DefaultMode: secretMode(c),
		Sources: []corev1.VolumeProjection{
			root, app,
			account("control", c.ControlSecretName(), api.SecretKeyUsername, api.SecretKeyPassword),
			account("replication", c.ReplicationSecretName(), api.SecretKeyUsername, api.SecretKeyPassword),
		},
	}}}
}

func account(directory, secret string, keys ...string) corev1.VolumeProjection {
	source := &corev1.SecretProjection{LocalObjectReference: corev1.LocalObjectReference{Name: secret}}
	for _, key := range keys {
		source.Items = append(source.Items, corev1.KeyToPath{Key: key, Path: directory + "/" + key})
	}
	return corev1.VolumeProjection{Secret: source}
}

// secretMode lets the server's group read the files. If a replaced security context has no fsGroup, they must be
// readable by every user in the container.
func secretMode(c *api.Cluster) *int32 {
	if p := c.Spec.PodSecurityContext; p != nil && p.FSGroup == nil {
		return new(int32(0o444))
	}
	return new(int32(0o440))
}
