package archive

import (
	"context"
	"fmt"
	"net"
	"strconv"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/internal/protocol"
)

// serve runs a server on a claim and returns how to reach it once it is available.
func (p *pass) serve(ctx context.Context, s objects.StoreServer, field, claim string) (*protocol.StoreServer, error) {
	c := p.cluster
	volume, err := p.readClaim(ctx, field, claim)
	if err != nil {
		return nil, err
	}
	want := s.Deployment(c, claim, objects.Options{OperatorImage: p.OperatorImage})
	jobs.InheritedPlacement(c).Fill(&want.Spec.Template.Spec)
	if stores.NeedsOneNode(volume) {
		stores.ShareNode(&want.Spec.Template, claim)
		if err := p.followArchitecture(ctx, s, want); err != nil {
			return nil, err
		}
	}
	changed, err := apply.Apply(ctx, p.Client, Manager, c, want)
	if err != nil {
		return nil, err
	}
	d := &appsv1.Deployment{}
	if err := p.Client.Get(ctx, client.ObjectKeyFromObject(want), d); apierrors.IsNotFound(err) {
		return nil, starting(want.Name)
	} else if err != nil {
		return nil, fmt.Errorf("reading Deployment %s: %w", want.Name, err)
	}
	if _, err := apply.Apply(ctx, p.Client, Manager, d, s.Service(c, d)); err != nil {
		return nil, err
	}
	identity, err := p.issue(ctx, s.Certificate(c, d), d)
	if err != nil {
		return nil, err
	}
	if changed {
		return nil, starting(d.Name)
	}
	if err := available(d); err != nil {
		return nil, err
	}
	return &protocol.StoreServer{
		Address: net.JoinHostPort(s.Host(c), strconv.Itoa(protocol.StorePort)), CA: string(identity.Data[api.SecretKeyCA]),
		Certificate: string(identity.Data[corev1.TLSCertKey]), Key: string(identity.Data[corev1.TLSPrivateKeyKey]),
	}, nil
}

func (p *pass) readClaim(ctx context.Context, field, name string) (*corev1.PersistentVolumeClaim, error) {
	claim := &corev1.PersistentVolumeClaim{}
	err := p.Live.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: name}, claim)
	if apierrors.IsNotFound(err) {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured,
			"%s.volumeStore.claimName: PersistentVolumeClaim %s does not exist; create it", field, name)
	}
	if err != nil {
		return nil, fmt.Errorf("reading PersistentVolumeClaim %s: %w", name, err)
	}
	if claim.DeletionTimestamp != nil {
		// A change of the Deployment would replace the Pod that holds back the deletion.
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "%s.volumeStore.claimName: the deletion of PVC %s is pending, and the backups "+
			"are lost once the store's Pod stops: set the reclaim policy of the PersistentVolume to Retain and bind it to a new PVC", field, name)
	}
	return claim, nil
}

func starting(deployment string) error {
	return waiting("waiting for the volume store, Deployment %s, to become available; if this lasts, check that volumeStore.claimName "+
		"can be bound, and that spec.backup.jobTemplate fits a node", deployment)
}

func available(d *appsv1.Deployment) error {
	if d.Status.ObservedGeneration < d.Generation {
		return starting(d.Name)
	}
	if d.Status.AvailableReplicas > 0 && d.Status.UpdatedReplicas > 0 {
		return nil
	}
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentProgressing && c.Status == corev1.ConditionFalse ||
			c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			return protocol.Failf(protocol.CauseStoreUnreachable,
				"the volume store, Deployment %s, does not start; check the events of its Pod: %s", d.Name, c.Message)
		}
	}
	return starting(d.Name)
}

// issue requests a certificate and returns its Secret once cert-manager has filled it.
func (p *pass) issue(ctx context.Context, cert *cmv1.Certificate, owner *appsv1.Deployment) (*corev1.Secret, error) {
	if _, err := apply.Apply(ctx, p.Client, Manager, owner, cert); meta.IsNoMatchError(err) {
		return nil, &problem{api.ReasonCertManagerMissing, "the volume store needs a certificate: install cert-manager"}
	} else if err != nil {
		return nil, err
	}
	s := &corev1.Secret{}
	if err := p.Live.Get(ctx, client.ObjectKeyFromObject(cert), s); client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("reading Secret %s: %w", cert.Name, err)
	}
	if len(s.Data[api.SecretKeyCA]) == 0 || len(s.Data[corev1.TLSCertKey]) == 0 || len(s.Data[corev1.TLSPrivateKeyKey]) == 0 {
		return nil, waiting("waiting for cert-manager to issue Certificate %s", cert.Name)
	}
	// cert-manager leaves a Secret without an owner behind, private key included.
	if len(s.OwnerReferences) == 0 && s.Labels[api.LabelCluster] == p.cluster.Name {
		patch := client.MergeFromWithOptions(s.DeepCopy(), client.MergeFromWithOptimisticLock{})
		s.OwnerReferences = cert.OwnerReferences
		if err := p.Client.Patch(ctx, s, patch, client.FieldOwner(Manager)); err != nil {
			return nil, fmt.Errorf("setting the owner of Secret %s: %w", s.Name, err)
		}
	}
	return s, nil
}

// removeServer deletes a server's Deployment, which owns its other objects. The claim stays.
func (p *pass) removeServer(ctx context.Context, s objects.StoreServer) error {
	d := &appsv1.Deployment{}
	err := p.Client.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: s.Name(p.cluster)}, d)
	if err == nil && d.DeletionTimestamp == nil && metav1.IsControlledBy(d, p.cluster) {
		err = p.Client.Delete(ctx, d, client.Preconditions{UID: &d.UID}, client.PropagationPolicy(metav1.DeletePropagationBackground))
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("deleting Deployment %s: %w", s.Name(p.cluster), err)
	}
	return nil
}
