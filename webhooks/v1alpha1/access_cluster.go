package v1alpha1

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

// clusterUses enforces the Backups, and the Secrets of stores and sources. The rest only warns: a Cluster's author chooses
// the image and the containers, so that right already amounts to running Pods.
func clusterUses(c *api.Cluster) uses {
	all := stores(c)
	for i := range c.Spec.ExternalClusters {
		all = append(all, source(specPath.Child("externalClusters").Index(i), &c.Spec.ExternalClusters[i])...)
	}
	if r := c.Recovery(); r != nil {
		all = append(all, namedBackup(specPath.Child("bootstrap", "recovery", "backup"), r.Backup)...)
	}
	if b := c.Spec.Bootstrap; b != nil && b.InitDB != nil && b.InitDB.Import != nil {
		all = append(all, namedBackup(specPath.Child("bootstrap", "initdb", "import", "backup"), b.InitDB.Import.Backup)...)
	}
	enforced := len(all)
	all = slices.Concat(all, serverSecrets(c), jobMetadata(c))
	for _, r := range validate.PodReferences(c) {
		all = append(all, needs(r.Path, read(string(r.Resource), r.Name))...)
	}
	for i, u := range all {
		all[i].warnOnly = i >= enforced || u.right == runPods || u.resource == string(validate.Claims)
	}
	return all
}

func stores(c *api.Cluster) uses {
	all := store(specPath.Child("backup"), c.BackupStore())
	for i, e := range c.Spec.ExternalClusters {
		all = append(all, store(specPath.Child("externalClusters").Index(i), e.Store)...)
	}
	return all
}

func store(parent *field.Path, s api.Store) uses {
	all := objectStore(parent.Child("objectStore"), s.ObjectStore)
	if v, at := s.VolumeStore, parent.Child("volumeStore"); v != nil {
		all = slices.Concat(all, needs(at.Child("claimName"), read(string(validate.Claims), v.ClaimName)),
			secretKey(at, "encryptionKey", v.EncryptionKey, v.ClaimName))
	}
	return all
}

// sharedStores is what a Backup to s may take from its Cluster. It must not put plain data into an encrypted store.
func sharedStores(c *api.Cluster, s *api.ObjectStore) (all uses) {
	candidates := []*api.ObjectStore{c.BackupStore().ObjectStore}
	for _, e := range c.Spec.ExternalClusters {
		candidates = append(candidates, e.ObjectStore)
	}
	for _, own := range candidates {
		if own != nil && s != nil && orNone(own.EncryptionKey) == orNone(s.EncryptionKey) {
			all = append(all, objectStore(specPath, own)...)
		}
	}
	return all
}

func jobMetadata(c *api.Cluster) (all uses) {
	if b := c.Spec.Backup; b != nil {
		all = jobTemplate(specPath.Child("backup", "jobTemplate"), b.JobTemplate)
	}
	if m := c.Spec.InheritedMetadata; m != nil {
		all = append(all, jobTemplate(specPath.Child("inheritedMetadata"), &api.JobTemplate{Labels: m.Labels, Annotations: m.Annotations})...)
	}
	return all
}

func source(path *field.Path, e *api.ExternalCluster) uses {
	p := cmp.Or(e.ConnectionParameters, &api.ConnectionParameters{})
	to := fmt.Sprintf("%q %d %q %q", p.Host, p.PortNumber(), p.Mode(), orNone(e.SSLRootCert))
	return slices.Concat(secretKey(path, "password", e.Password, to), secretKey(path, "sslRootCert", e.SSLRootCert, to),
		secretKey(path, "sslCert", e.SSLCert, to), secretKey(path, "sslKey", e.SSLKey, to))
}

// serverSecrets are those that the operator delivers to the instances.
func serverSecrets(c *api.Cluster) (all uses) {
	add := func(path *field.Path, s *corev1.LocalObjectReference) {
		if s != nil && s.Name != "" {
			all = append(all, needs(path, read("secrets", s.Name))...)
		}
	}
	add(specPath.Child("rootPasswordSecret"), c.Spec.RootPasswordSecret)
	if r := c.Recovery(); r != nil {
		add(specPath.Child("bootstrap", "recovery", "secret"), r.Secret)
	}
	if b := c.Spec.Bootstrap; b != nil && b.InitDB != nil {
		add(specPath.Child("bootstrap", "initdb", "secret"), b.InitDB.Secret)
	}
	if t, at := c.Spec.Certificates, specPath.Child("certificates"); t != nil {
		add(at.Child("serverCASecret"), t.ServerCASecret)
		add(at.Child("serverTLSSecret"), t.ServerTLSSecret)
		add(at.Child("clientCASecret"), t.ClientCASecret)
		add(at.Child("replicationTLSSecret"), t.ReplicationTLSSecret)
	}
	if m := c.Spec.Monitoring; m != nil {
		for i, s := range m.CustomQueriesSecret {
			add(specPath.Child("monitoring", "customQueriesSecret").Index(i), &corev1.LocalObjectReference{Name: s.Name})
		}
	}
	for i, r := range c.ManagedRoles() {
		all = append(all, password(specPath.Child("managed", "roles").Index(i), r.PasswordSecret, r.Name, r.Host)...)
	}
	return all
}
