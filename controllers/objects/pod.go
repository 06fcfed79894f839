package objects

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// Options are the builders' inputs other than the Cluster.
type Options struct {
	// OperatorImage is the image with the instance manager.
	OperatorImage string
}

// Names of the containers of a Pod.
const ()

// Paths in the server's container.
const (
	PathServerTLS      = podlayout.PathSecrets + "/server-tls"
	PathMySQLTLS       = podlayout.PathSecrets + "/mysql-tls"
	PathReplicationTLS = podlayout.PathSecrets + "/replication-tls"
	PathTrust          = podlayout.PathSecrets + "/trust"
	PathCredentials    = podlayout.PathSecrets + "/credentials"
)

// serverID is the user and group of the server in the published images.
const serverID = int64(999)

// Pod is the Pod of one instance, built from the revision that the instance should run. It has no role label; that is
// set later.
func Pod(c *api.Cluster, instance string, o Options) *corev1.Pod {
	c = c.ForInstance(instance)
	pod := &corev1.Pod{ObjectMeta: instanceMeta(c, instance, instance)}
	spec := podSpec(c, instance, o)
	spec.DeepCopyInto(&pod.Spec)
	if pod.Annotations == nil {
		pod.Annotations = map[string]string{}
	}
	if needsAzureIdentity(c) {
		pod.Labels[LabelAzureIdentity] = "true"
	}
	pod.Annotations[api.AnnotationTemplateHash] = hash(&pod.Spec)
	pod.Annotations[api.AnnotationRevision] = c.Revision()
	pod.Annotations[api.AnnotationShape] = string(ShapeOf(c))
	pod.Annotations[api.AnnotationImage] = c.Spec.ImageName
	pod.Annotations[api.AnnotationRoleGeneration] = "0"
	if len(spec.Containers)+len(spec.InitContainers) > 2 {
		pod.Annotations[annotationDefaultContainer] = podlayout.ContainerMySQL
	}
	if order := api.ParseRestart(c.Annotations[api.AnnotationRestart]).Value; order != "" {
		pod.Annotations[api.AnnotationRestart] = order
	}
	return pod
}

// RoleGeneration is the generation in which a Pod's role labels were last written. It is -1 without a valid annotation.
func RoleGeneration(pod *corev1.Pod) int64 {
	n, err := strconv.ParseInt(pod.Annotations[api.AnnotationRoleGeneration], 10, 64)
	if err != nil || n < 0 {
		return -1
	}
	return n
}

// TemplateHash is the AnnotationTemplateHash that the instance's Pod would get if it were created now.
func TemplateHash(c *api.Cluster, instance string, o Options) string {
	spec := podSpec(c.ForInstance(instance), instance, o)
	return hash(&spec)
}

// hash returns the hash of a Pod's or a PVC's spec.
func hash(spec any) string {
	raw, err := json.Marshal(spec)
	if err != nil {
		// Both specs always encode. An empty hash would only mark the Pod as outdated.
		return ""
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:8])
}

func podSpec(c *api.Cluster, instance string, o Options) corev1.PodSpec {
	s := &c.Spec
	spec := corev1.PodSpec{
		Hostname:                      instance,
		ServiceAccountName:            api.InstanceServiceAccountName(instance),
		AutomountServiceAccountToken:  new(true),
		EnableServiceLinks:            new(false),
		DNSConfig:                     dnsConfig(),
		RestartPolicy:                 corev1.RestartPolicyAlways,
		TerminationGracePeriodSeconds: new(int64(s.MaxStopDelay)),
		SecurityContext:               PodSecurityContext(c),
		ImagePullSecrets:              s.ImagePullSecrets,
		PriorityClassName:             s.PriorityClassName,
		SchedulerName:                 s.SchedulerName,
		NodeSelector:                  s.Affinity.NodeSelector,
		Tolerations:                   s.Affinity.Tolerations,
		Affinity:                      affinity(c),
		TopologySpreadConstraints:     s.TopologySpreadConstraints,
		InitContainers:                []corev1.Container{InstallContainer(c, o)},
		Containers:                    []corev1.Container{serverContainer(c, instance)},
		Volumes:                       volumes(c, instance),
	}
	if c.UsesGroup() {
		// Group Replication starts only if the member's own name resolves to a local address. DNS may return the
		// address of its Service or of its previous Pod, or be down.
		spec.HostAliases = []corev1.HostAlias{{IP: "127.0.0.1", Hostnames: []string{c.InstanceHost(instance)}}}
	}
	addExtras(&spec, c)
	if !c.UsesGroup() {
		mountHosts(&spec.Containers[0])
	}
	return spec
}

// dnsConfig shortens the resolver's timeout. A failed node may take one of the cluster's DNS servers with it, and the
// queries routed there are lost. An asynchronous failover does not wait for them (see mountHosts). mysqld's other lookups
// do: a reconnect to the same source, a clone, and those of Group Replication. Each takes three queries, and the default
// timeout is 5 s.
func dnsConfig() *corev1.PodDNSConfig {
	return &corev1.PodDNSConfig{Options: []corev1.PodDNSConfigOption{
		{Name: "timeout", Value: new("1")}, {Name: "attempts", Value: new("4")},
	}}
}

// InstallContainer copies the instance manager into the Pod. It has the server's resources, which keeps the
// Pod's quality of service and passes the same LimitRanges. A resize cannot lower the Pod's requests below them.
func InstallContainer(c *api.Cluster, o Options) corev1.Container {
	return corev1.Container{
		Name:                     podlayout.ContainerBootstrap,
		Image:                    o.OperatorImage,
		ImagePullPolicy:          corev1.PullIfNotPresent,
		Command:                  []string{"/instance", "install", podlayout.PathController + "/instance"},
		Resources:                resources(c),
		SecurityContext:          SecurityContext(c),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		VolumeMounts:             []corev1.VolumeMount{{Name: podlayout.VolumeController, MountPath: podlayout.PathController}},
	}
}

// resources returns spec.resources, or a request of 100m CPU if that is empty. On a busy node, a Pod without a request
// may get no CPU for a whole lease duration. Memory is not requested, because a request above the namespace's default
// limit would be rejected.
func resources(c *api.Cluster) corev1.ResourceRequirements {
	if len(c.Spec.Resources.Requests) > 0 || len(c.Spec.Resources.Limits) > 0 {
		return c.Spec.Resources
	}
	r := c.Spec.Resources.DeepCopy()
	r.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m")}
	return *r
}

// managerCommand returns the container's command. It is no part of the revision, so removing an import restarts nothing.
func managerCommand(c *api.Cluster) []string {
	command := []string{podlayout.PathController + "/instance", "run"}
	if c.Spec.Import() != nil {
		return append(command, protocol.FlagImport)
	}
	return command
}

func serverContainer(c *api.Cluster, instance string) corev1.Container {
	return corev1.Container{
		Name:                     podlayout.ContainerMySQL,
		Image:                    c.Spec.ImageName,
		ImagePullPolicy:          c.Spec.ImagePullPolicy,
		Command:                  managerCommand(c),
		Env:                      env(c, instance),
		EnvFrom:                  c.Spec.EnvFrom,
		Resources:                resources(c),
		SecurityContext:          SecurityContext(c),
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
		Ports: []corev1.ContainerPort{
			port("mysql", api.PortMySQL),
			port("control", api.PortControl),
			port("probes", api.PortProbes),
			port("metrics", api.PortMetrics),
		},
		// The hook keeps the kubelet from sending SIGTERM before the manager handles signals.
		Lifecycle:      &corev1.Lifecycle{PostStart: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{podlayout.PathController + "/instance", "listening"}}}},
		StartupProbe:   probe("/startupz", 1, 1, c.Spec.MaxStartDelay),
		LivenessProbe:  probe("/livez", 5, 3, 3),
		ReadinessProbe: probe("/readyz", 1, 3, 2),
		VolumeMounts:   mounts(c),
	}
}

func port(name string, number int32) corev1.ContainerPort {
	return corev1.ContainerPort{Name: name, ContainerPort: number, Protocol: corev1.ProtocolTCP}
}

// probe queries the manager every period seconds, and fails after that many consecutive failures.
func probe(path string, period, timeout, failures int32) *corev1.Probe {
	return &corev1.Probe{
		ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{
			Path: path, Port: intstr.FromString("probes"), Scheme: corev1.URISchemeHTTP,
		}},
		PeriodSeconds:    period,
		TimeoutSeconds:   timeout,
		SuccessThreshold: 1,
		FailureThreshold: failures,
	}
}

// env is the instance manager's configuration, then the user's variables.
func env(c *api.Cluster, instance string) []corev1.EnvVar {
	vars := []corev1.EnvVar{
		{Name: "CNMSQL_CLUSTER", Value: c.Name},
		{Name: "CNMSQL_CLUSTER_UID", Value: string(c.UID)},
		{Name: "CNMSQL_NAMESPACE", Value: c.Namespace},
		{Name: "CNMSQL_INSTANCE", Value: instance},
		{Name: "CNMSQL_LOG_LEVEL", Value: string(c.Spec.LogLevel.Canonical())},
		// The grace period of this Pod, which a later change of the spec does not affect.
		{Name: "CNMSQL_GRACE_SECONDS", Value: strconv.Itoa(int(c.Spec.MaxStopDelay))},
		downward("CNMSQL_POD_UID", "metadata.uid"),
	}
	if _, limited := c.Spec.Resources.Limits[corev1.ResourceMemory]; limited {
		vars = append(vars, corev1.EnvVar{Name: "CNMSQL_MEMORY_LIMIT", ValueFrom: &corev1.EnvVarSource{
			ResourceFieldRef: &corev1.ResourceFieldSelector{ContainerName: podlayout.ContainerMySQL, Resource: "limits.memory"},
		}})
	}
	if c.UsesGroup() {
		vars = append(vars, corev1.EnvVar{Name: "CNMSQL_REPLICATION_MODE", Value: string(api.ReplicationGroup)})
	}
	return slices.Concat(vars, FlavorEnv(c), c.Spec.Env)
}

// FlavorEnv tells the instance program which server is in the image. It is empty for the default flavor, whose Pods
// would otherwise become outdated.
func FlavorEnv(c *api.Cluster) []corev1.EnvVar {
	if c.Spec.Flavor == "" || c.Spec.Flavor == api.FlavorMySQL {
		return nil
	}
	return []corev1.EnvVar{{Name: "CNMSQL_FLAVOR", Value: string(c.Spec.Flavor)}}
}

func downward(name, path string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{
		FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: path},
	}}
}

// PodReady reports whether there is a Pod whose condition Ready is True.
func PodReady(pod *corev1.Pod) bool {
	return pod != nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// ServerImage is the image of a Pod's server.
func ServerImage(pod *corev1.Pod) string {
	for i := range pod.Spec.Containers {
		if pod.Spec.Containers[i].Name == podlayout.ContainerMySQL {
			return pod.Spec.Containers[i].Image
		}
	}
	return ""
}
