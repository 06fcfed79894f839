package objects

import (
	"maps"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// StoreServer is a server through which a Cluster's instances reach a volume store.
type StoreServer string

// The servers of a Cluster.
const (
	// BackupStoreServer serves spec.backup.volumeStore.
	BackupStoreServer StoreServer = "store"
	// SourceStoreServer serves the source of a recovery, read-only.
	SourceStoreServer StoreServer = "source"
)

const (
	labelComponent = "app.kubernetes.io/component"
	portStore      = "store"
)

// Name is the name of the server's Deployment and Service. The 0 keeps it apart from the Cluster's other Services: the
// user's begin with a letter, and instances count from 1.
func (s StoreServer) Name(c *api.Cluster) string { return c.Name + "-0-" + string(s) }

// TLSSecretName is the name of the server's Certificate and of its Secret.
func (s StoreServer) TLSSecretName(c *api.Cluster) string { return s.Name(c) + "-tls" }

// Host is the name under which instances reach the server.
func (s StoreServer) Host(c *api.Cluster) string { return s.Name(c) + "." + c.Namespace + ".svc" }

func (s StoreServer) selector(c *api.Cluster) map[string]string {
	return map[string]string{api.LabelBackupCluster: c.Name, labelComponent: "volume-" + string(s)}
}

// StoreSecret is the Secret with the settings of the Cluster's stores.
func StoreSecret(c *api.Cluster, data map[string][]byte) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: meta(c, c.StoreSecretName()), Data: data}
}

// Deployment runs the server on a claim.
func (s StoreServer) Deployment(c *api.Cluster, claimName string, o Options) *appsv1.Deployment {
	labels := Labels(c, "")
	delete(labels, api.LabelCluster) // the Pod is not an instance
	maps.Copy(labels, s.selector(c))
	return &appsv1.Deployment{ObjectMeta: meta(c, s.Name(c)), Spec: appsv1.DeploymentSpec{
		Replicas:                new(int32(1)),
		RevisionHistoryLimit:    new(int32(1)),
		ProgressDeadlineSeconds: new(int32(300)),
		Strategy:                appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType},
		Selector:                &metav1.LabelSelector{MatchLabels: s.selector(c)},
		Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels, Annotations: Annotations(c)},
			Spec:       s.podSpec(c, claimName, o),
		},
	}}
}

func (s StoreServer) podSpec(c *api.Cluster, claimName string, o Options) corev1.PodSpec {
	const volumeTLS = "tls"
	readOnly := s == SourceStoreServer
	command := []string{"/instance", "store"}
	if readOnly {
		command = append(command, "--read-only")
	}
	spec := corev1.PodSpec{
		AutomountServiceAccountToken: new(false),
		EnableServiceLinks:           new(false),
		SecurityContext:              PodSecurityContext(c),
		ImagePullSecrets:             c.Spec.ImagePullSecrets,
		// The claim itself is not read-only: a node attaches a volume in one mode, and other Pods may write to it.
		Volumes: []corev1.Volume{claim(podlayout.VolumeStore, claimName), certificate(c, volumeTLS, s.TLSSecretName(c), api.SecretKeyCA)},
		Containers: []corev1.Container{{
			Name:                     "store",
			Image:                    o.OperatorImage,
			ImagePullPolicy:          corev1.PullIfNotPresent,
			Command:                  command,
			Ports:                    []corev1.ContainerPort{port(portStore, protocol.StorePort)},
			Resources:                corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("10m")}},
			SecurityContext:          SecurityContext(c),
			TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
			StartupProbe: &corev1.Probe{
				ProbeHandler:  corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromString(portStore)}},
				PeriodSeconds: 1, FailureThreshold: 120,
			},
			VolumeMounts: []corev1.VolumeMount{
				{Name: podlayout.VolumeStore, MountPath: protocol.StoreVolumeDir, ReadOnly: readOnly},
				{Name: volumeTLS, MountPath: protocol.StoreTLSDir, ReadOnly: true},
			},
		}},
	}
	// Backup Jobs may have to run on the server's node, so it is scheduled as they are.
	if b := c.Spec.Backup; b != nil && b.JobTemplate != nil {
		t := b.JobTemplate.DeepCopy()
		spec.NodeSelector, spec.Tolerations, spec.Affinity, spec.PriorityClassName = t.NodeSelector, t.Tolerations, t.Affinity, t.PriorityClassName
	}
	return spec
}

// Service routes to the server. See ownedBy for its owner.
func (s StoreServer) Service(c *api.Cluster, owner *appsv1.Deployment) *corev1.Service {
	return &corev1.Service{ObjectMeta: ownedBy(meta(c, s.Name(c)), owner), Spec: corev1.ServiceSpec{
		Selector: s.selector(c),
		Ports: []corev1.ServicePort{{
			Name: portStore, Port: protocol.StorePort, TargetPort: intstr.FromString(portStore), Protocol: corev1.ProtocolTCP,
		}},
	}}
}

// Certificate identifies both the server and its clients. See ownedBy for its owner.
func (s StoreServer) Certificate(c *api.Cluster, owner *appsv1.Deployment) *cmv1.Certificate {
	cert := certificateOf(c, ownedBy(meta(c, s.TLSSecretName(c)), owner), api.SubjectStore)
	cert.Spec.Usages = []cmv1.KeyUsage{cmv1.UsageDigitalSignature, cmv1.UsageServerAuth, cmv1.UsageClientAuth}
	cert.Spec.DNSNames = []string{s.Host(c)}
	return cert
}

// ownedBy makes the Deployment the object's controller. The object is then deleted with it, and not by the reconcilers
// that delete the Cluster's unknown Services and Certificates.
func ownedBy(m metav1.ObjectMeta, d *appsv1.Deployment) metav1.ObjectMeta {
	m.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: appsv1.SchemeGroupVersion.String(), Kind: "Deployment", Name: d.Name, UID: d.UID, Controller: new(true),
	}}
	return m
}
