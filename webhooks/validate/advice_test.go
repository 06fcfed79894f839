package validate_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func TestSurprisingSettingsWarnOnce(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*api.ClusterSpec)
		field  string // the prefix of the warning; empty for no warning
	}{
		{"nothing is wrong", func(*api.ClusterSpec) {}, ""},
		{"a single instance", func(s *api.ClusterSpec) { s.Instances, s.MinSyncReplicas, s.MySQL.SemiSync = 1, 0, nil }, ""},
		{"commits that only the primary has", func(s *api.ClusterSpec) {
			s.MinSyncReplicas, s.MySQL.SemiSync, s.MySQL.Parameters = 0, nil, map[string]string{"sync_binlog": "0"}
		}, "spec.mysql: sync_binlog"},
		{"commits that need the only replica", func(s *api.ClusterSpec) {
			s.Instances, s.MinSyncReplicas, s.MySQL.SemiSync = 2, 1, &api.SemiSyncConfiguration{Enabled: new(true)}
		}, "spec.minSyncReplicas: "},
		{"commits that need every replica", func(s *api.ClusterSpec) {
			s.MinSyncReplicas, s.MySQL.SemiSync.DataDurability = 2, api.DurabilityRequired
		}, "spec.minSyncReplicas: "},
		{"one replica to spare", func(s *api.ClusterSpec) { s.MySQL.SemiSync.DataDurability = api.DurabilityRequired }, ""},
		{"one node for all", func(s *api.ClusterSpec) { s.Affinity.EnablePodAntiAffinity = new(false) }, "spec.affinity.enablePodAntiAffinity: "},
		{"a buffer pool beyond the limit", func(s *api.ClusterSpec) {
			s.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
			s.MySQL.Parameters = map[string]string{"innodb-buffer-pool-size": "1g"}
		}, "spec.mysql.parameters[innodb-buffer-pool-size]: "},
		{"one that fits", func(s *api.ClusterSpec) {
			s.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1Gi")}
			s.MySQL.Parameters = map[string]string{"innodb_buffer_pool_size": "512M"}
		}, ""},
		{"a limit in which no server starts", func(s *api.ClusterSpec) {
			s.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("256Mi")}
		}, "spec.resources.limits[memory]: "},
		{"replicas accept smaller packets than clients may write", func(s *api.ClusterSpec) {
			s.MySQL.Parameters = map[string]string{"slave_max_allowed_packet": "512M", "max_allowed_packet": "1G"}
		}, "spec.mysql.parameters[slave_max_allowed_packet]: "},
		{"less than the default", func(s *api.ClusterSpec) {
			s.MySQL.Parameters = map[string]string{"replica_max_allowed_packet": "32M"}
		}, "spec.mysql.parameters[replica_max_allowed_packet]: "},
		{"replicas accept larger packets", func(s *api.ClusterSpec) {
			s.MySQL.Parameters = map[string]string{"slave_max_allowed_packet": "512M", "max_allowed_packet": "64M"}
		}, ""},
		{"a volume that is soon full", func(s *api.ClusterSpec) { s.Storage.Size = resource.MustParse("256Mi") }, "spec.storage.size: "},
		{"a volume that a new server fills", func(s *api.ClusterSpec) { s.Storage.Size = resource.MustParse("100Mi") }, "spec.storage.size: "},
		{"a misspelt parameter", func(s *api.ClusterSpec) { s.MySQL.Parameters = map[string]string{"max_conections": "500"} },
			"spec.mysql: MySQL 9.7 has no max_conections (did you mean max_connections?)."},
		{"a security context without a user", func(s *api.ClusterSpec) { s.PodSecurityContext = &corev1.PodSecurityContext{FSGroup: new(int64(999))} }, "spec.podSecurityContext: "},
		{"the container has that of the Pod", func(s *api.ClusterSpec) {
			s.PodSecurityContext, s.SecurityContext = &corev1.PodSecurityContext{RunAsNonRoot: new(true)}, &corev1.SecurityContext{}
		}, "spec.podSecurityContext: "},
		{"it may be root", func(s *api.ClusterSpec) {
			s.PodSecurityContext, s.SecurityContext = &corev1.PodSecurityContext{}, &corev1.SecurityContext{}
		}, "spec.podSecurityContext: "},
		{"the container has one", func(s *api.ClusterSpec) {
			s.PodSecurityContext, s.SecurityContext = &corev1.PodSecurityContext{}, &corev1.SecurityContext{RunAsUser: new(int64(999))}
		}, ""},
		{"maintenance in progress", func(s *api.ClusterSpec) { s.NodeMaintenanceWindow = &api.NodeMaintenanceWindow{InProgress: true} }, "spec.nodeMaintenanceWindow.inProgress: "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			before := &api.Cluster{Spec: api.ClusterSpec{Instances: 3, MinSyncReplicas: 1, Storage: api.StorageConfiguration{Size: resource.MustParse("1Gi")}, MySQL: api.MySQLConfiguration{SemiSync: &api.SemiSyncConfiguration{Enabled: new(true)}}}}
			after := before.DeepCopy()
			tc.change(&after.Spec)
			said := validate.NewAdvice(before, after)
			if tc.field == "" && len(said) > 0 || tc.field != "" && (len(said) != 1 || !strings.HasPrefix(said[0], tc.field)) {
				t.Errorf("%q, want of %q", said, tc.field)
			}
			if again := validate.NewAdvice(after, after); len(again) > 0 {
				t.Errorf("repeated: %q", again)
			}
		})
	}
}

func TestRemovingTheStoresKeyIsWarnedOf(t *testing.T) {
	plain := &api.Cluster{}
	plain.Spec.Backup = &api.BackupConfiguration{Store: api.Store{ObjectStore: &api.ObjectStore{Bucket: "b"}}}
	encrypted := plain.DeepCopy()
	encrypted.Spec.Backup.ObjectStore.EncryptionKey = &api.SecretKeySelector{Name: "key", Key: "age"}
	if removed, added := validate.NewAdvice(encrypted, plain), validate.NewAdvice(plain, encrypted); len(removed) != 1 || len(added) != 0 {
		t.Errorf("got %q and %q", removed, added)
	}
}
