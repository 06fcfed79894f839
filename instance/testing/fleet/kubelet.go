package fleet

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

const probePeriod = 500 * time.Millisecond

// syncPod schedules and starts a Pod, and probes it until it is Ready.
func (f *Fleet) syncPod(ctx context.Context, pod *corev1.Pod) (ctrl.Result, error) {
	if pod.Spec.NodeName == "" {
		node := corev1.ObjectReference{Kind: "Node", Name: "node-" + pod.Name[len(pod.Name)-1:]}
		return ctrl.Result{}, f.client.SubResource("binding").Create(ctx, pod, &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: pod.Name}, Target: node})
	}
	started := len(pod.Status.ContainerStatuses) > 0
	if started && pod.Status.ContainerStatuses[0].Ready {
		return ctrl.Result{}, nil
	}
	m := f.manager(pod.Name)
	if m == nil {
		secrets, err := f.mount(ctx, pod)
		if err != nil {
			return ctrl.Result{RequeueAfter: probePeriod}, client.IgnoreNotFound(err)
		}
		if m, err = f.startManager(ctx, pod, secrets); err != nil {
			return ctrl.Result{}, err
		}
		f.mu.Lock()
		f.managers[pod.Name] = m
		f.mu.Unlock()
	}
	ready := m.ready()
	if started && !ready {
		return ctrl.Result{RequeueAfter: probePeriod}, nil
	}
	before := client.MergeFrom(pod.DeepCopy())
	setRunning(pod, m.address.String(), ready)
	return ctrl.Result{}, f.client.Status().Patch(ctx, pod, before)
}

// setRunning writes as much of the status as a kubelet does, because the operator caches it.
func setRunning(pod *corev1.Pod, ip string, ready bool) {
	now, s := metav1.Now(), &pod.Status
	s.Phase, s.StartTime, s.PodIP, s.PodIPs = corev1.PodRunning, &now, ip, []corev1.PodIP{{IP: ip}}
	s.HostIP, s.HostIPs = "127.0.0.1", []corev1.HostIP{{IP: "127.0.0.1"}}
	s.Conditions = nil
	for _, kind := range []corev1.PodConditionType{corev1.PodReadyToStartContainers, corev1.PodInitialized, corev1.PodReady, corev1.ContainersReady, corev1.PodScheduled} {
		condition := corev1.PodCondition{Type: kind, Status: corev1.ConditionTrue, LastTransitionTime: now}
		if !ready && (kind == corev1.PodReady || kind == corev1.ContainersReady) {
			condition.Status = corev1.ConditionFalse
		}
		s.Conditions = append(s.Conditions, condition)
	}
	completed := &corev1.ContainerStateTerminated{Reason: "Completed", StartedAt: now, FinishedAt: now}
	s.InitContainerStatuses = containerStatuses(pod, pod.Spec.InitContainers, corev1.ContainerState{Terminated: completed}, true)
	s.ContainerStatuses = containerStatuses(pod, pod.Spec.Containers, corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}}, ready)
}

func containerStatuses(pod *corev1.Pod, containers []corev1.Container, state corev1.ContainerState, ready bool) (all []corev1.ContainerStatus) {
	for _, c := range containers {
		s := corev1.ContainerStatus{
			Name: c.Name, State: state, Ready: ready, Started: new(state.Running != nil), Image: c.Image,
			ImageID: fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(c.Image))), Resources: &c.Resources, AllocatedResources: c.Resources.Requests,
			ContainerID: fmt.Sprintf("containerd://%x", sha256.Sum256([]byte(string(pod.UID)+c.Name))),
		}
		for _, mount := range c.VolumeMounts {
			s.VolumeMounts = append(s.VolumeMounts, corev1.VolumeMountStatus{Name: mount.Name, MountPath: mount.MountPath, ReadOnly: mount.ReadOnly})
		}
		all = append(all, s)
	}
	return all
}

// mounts is what a manager takes from its Pod's Secrets.
type mounts struct {
	tls          *tls.Config
	fingerprints protocol.Certificates
}

func (f *Fleet) mount(ctx context.Context, pod *corev1.Pod) (*mounts, error) {
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: pod.Labels[api.LabelCluster]}}
	var own, replication, trust corev1.Secret
	for name, secret := range map[string]*corev1.Secret{api.ServerTLSSecretName(pod.Name): &own, c.ReplicaTLSSecretName(): &replication, c.TrustSecretName(): &trust} {
		if err := f.client.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: name}, secret); err != nil {
			return nil, err
		}
	}
	certificate := own.Data[corev1.TLSCertKey]
	config, err := pki.Identity{CA: own.Data[api.SecretKeyCA], Certificate: certificate, Key: own.Data[corev1.TLSPrivateKeyKey]}.Client()
	if err != nil {
		return nil, err
	}
	config.ClientCAs, config.ClientAuth = config.RootCAs, tls.RequireAndVerifyClientCert
	return &mounts{config, protocol.Certificates{
		Manager: pki.Fingerprint(certificate), Server: pki.Fingerprint(certificate), Replication: pki.Fingerprint(replication.Data[corev1.TLSCertKey]),
		Trusted: protocol.TrustedCertificates{
			Control: pki.Fingerprint(trust.Data[api.TrustControl]), Servers: pki.Fingerprint(trust.Data[api.TrustServers]),
			Clients: pki.Fingerprint(trust.Data[api.TrustClients]),
		},
	}}, nil
}

// bind gives a PVC a volume.
func (f *Fleet) bind(ctx context.Context, claim *corev1.PersistentVolumeClaim) (ctrl.Result, error) {
	before := client.MergeFrom(claim.DeepCopy())
	switch {
	case claim.Spec.VolumeName == "":
		claim.Spec.VolumeName = "pvc-" + string(claim.UID)
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, "pv.kubernetes.io/bind-completed", "yes")
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, "pv.kubernetes.io/bound-by-controller", "yes")
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, "volume.kubernetes.io/storage-provisioner", "csi.example.com")
		return ctrl.Result{}, f.client.Patch(ctx, claim, before)
	case claim.Status.Phase != corev1.ClaimBound:
		claim.Status = corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, AccessModes: claim.Spec.AccessModes, Capacity: claim.Spec.Resources.Requests}
		return ctrl.Result{}, f.client.Status().Patch(ctx, claim, before)
	}
	return ctrl.Result{}, nil
}
