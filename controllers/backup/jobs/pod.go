package jobs

import (
	"path"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
)

// doNotDisrupt keeps Karpenter and the Cluster Autoscaler from removing the node of a running Job.
var doNotDisrupt = map[string]string{
	"karpenter.sh/do-not-disrupt":                    "true",
	"cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
}

func (b builder) pod() corev1.PodTemplateSpec {
	c, t := b.cluster, b.template
	pod := corev1.PodTemplateSpec{ObjectMeta: b.metadata(), Spec: corev1.PodSpec{
		RestartPolicy:                corev1.RestartPolicyNever,
		AutomountServiceAccountToken: new(false),
		EnableServiceLinks:           new(false),
		SecurityContext:              objects.PodSecurityContext(c),
		ImagePullSecrets:             c.Spec.ImagePullSecrets,
		NodeSelector:                 t.NodeSelector,
		Tolerations:                  t.Tolerations,
		Affinity:                     t.Affinity,
		PriorityClassName:            t.PriorityClassName,
		Containers:                   []corev1.Container{b.container()},
	}}
	b.placement().Fill(&pod.Spec)
	for key, value := range doNotDisrupt {
		if _, overridden := t.Annotations[key]; !overridden {
			pod.Annotations[key] = value
		}
	}
	if objects.UsesAzureIdentity(b.Store) {
		pod.Labels[objects.LabelAzureIdentity] = "true"
	}
	if b.Cluster != nil || b.Former != nil {
		pod.Spec.ServiceAccountName = c.BackupServiceAccountName()
	}
	// Without an fsGroup the Secret's files belong to root, and only the mode for others lets the container read them.
	mode := int32(0o440)
	if pod.Spec.SecurityContext.FSGroup == nil {
		mode = 0o444
	}
	mount(&pod.Spec, "job", path.Dir(protocol.JobFile), corev1.VolumeSource{
		Secret: &corev1.SecretVolumeSource{SecretName: b.Name, DefaultMode: &mode},
	})
	// A clone writes the replication key there.
	mount(&pod.Spec, "run", podlayout.PathRun, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory}})
	mount(&pod.Spec, "tmp", podlayout.PathTmp, emptyDir())
	if needsServer(b.Job) {
		b.addServer(&pod.Spec)
	}
	if v := b.Store.VolumeStore; v != nil {
		mount(&pod.Spec, "store", protocol.StoreVolumeDir, corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: v.ClaimName},
		})
	}
	if needsServer(b.Job) {
		podlayout.AddOptionMounts(&pod.Spec, c)
	}
	if v := b.Store.VolumeStore; v != nil && stores.NeedsOneNode(&b.storeClaim) {
		// On a node of the wrong architecture, the clone fails with a remedy. A Pod that required both would stay Pending.
		stores.ShareNode(&pod, v.ClaimName)
		b.Architecture.Prefer(&pod.Spec)
	} else {
		b.Architecture.Require(&pod.Spec)
	}
	return pod
}

func (b builder) container() corev1.Container {
	return corev1.Container{
		Name:            Container,
		Image:           b.operatorImage,
		ImagePullPolicy: corev1.PullIfNotPresent,
		Command:         []string{"/instance", "job"},
		Env:             b.env(),
		EnvFrom:         b.cluster.Spec.EnvFrom,
		Resources:       *b.template.Resources,
		SecurityContext: objects.SecurityContext(b.cluster),
		Ports:           []corev1.ContainerPort{{Name: "progress", ContainerPort: api.PortProbes, Protocol: corev1.ProtocolTCP}},

		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
}

// env includes the Cluster's variables, so that a proxy or time zone applies to Jobs as it does to instances.
func (b builder) env() []corev1.EnvVar {
	vars := []corev1.EnvVar{{Name: "CNMSQL_LOG_LEVEL", Value: string(b.cluster.Spec.LogLevel.Canonical())}}
	if _, limited := b.template.Resources.Limits[corev1.ResourceMemory]; limited {
		vars = append(vars, corev1.EnvVar{Name: "CNMSQL_MEMORY_LIMIT", ValueFrom: &corev1.EnvVarSource{
			ResourceFieldRef: &corev1.ResourceFieldSelector{Resource: "limits.memory"},
		}})
	} else if request := b.template.Resources.Requests.Memory(); !request.IsZero() {
		vars = append(vars, corev1.EnvVar{Name: "CNMSQL_MEMORY_REQUEST", Value: strconv.FormatInt(request.Value(), 10)})
	}
	if b.scratchGrows() {
		vars = append(vars, corev1.EnvVar{Name: "CNMSQL_SCRATCH_GROWS", Value: "true"})
	}
	vars = append(vars, objects.FlavorEnv(b.cluster)...)
	for i := range b.cluster.Spec.Env {
		v := b.cluster.Spec.Env[i].DeepCopy()
		if v.ValueFrom != nil && v.ValueFrom.ResourceFieldRef != nil {
			v.ValueFrom.ResourceFieldRef.ContainerName = Container
		}
		vars = append(vars, *v)
	}
	return vars
}

// addServer switches the Pod to the server's image and gives it a scratch volume.
func (b builder) addServer(pod *corev1.PodSpec) {
	install := objects.InstallContainer(b.cluster, objects.Options{OperatorImage: b.operatorImage})
	install.Resources = *b.template.Resources
	pod.InitContainers = []corev1.Container{install}

	main := &pod.Containers[0]
	main.Image, main.ImagePullPolicy = b.cluster.Spec.ImageName, b.cluster.Spec.ImagePullPolicy
	main.Command = []string{podlayout.PathController + "/instance", "job"}
	main.ReadinessProbe = progressProbe()
	for _, m := range install.VolumeMounts {
		mount(pod, m.Name, m.MountPath, emptyDir())
	}
	mount(pod, "scratch", protocol.JobScratchDir, corev1.VolumeSource{Ephemeral: &corev1.EphemeralVolumeSource{
		VolumeClaimTemplate: b.scratch(),
	}})
}

func mount(pod *corev1.PodSpec, name, at string, source corev1.VolumeSource) {
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: name, VolumeSource: source})
	main := &pod.Containers[0]
	main.VolumeMounts = append(main.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: at, ReadOnly: source.Secret != nil})
}

func emptyDir() corev1.VolumeSource {
	return corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
}
