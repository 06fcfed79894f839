package framework

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// ServerImage is the lab's image of MySQL.
const ServerImage = "mysql:9.7"

// SmallServer returns parameters that let a small machine run several servers. Most of them speed up the start, which
// is largely spent clearing memory.
func SmallServer() map[string]string {
	return map[string]string{
		"innodb_buffer_pool_size": "64M", "innodb_redo_log_capacity": "32M", "innodb_log_buffer_size": "1M", "max_connections": "100",
		"table_open_cache": "200", "table_open_cache_instances": "1", "innodb_purge_threads": "1", "innodb_rollback_segments": "32",
		"performance_schema_max_memory_classes": "0", "performance_schema_max_sql_text_length": "0",
		"performance_schema_max_digest_length": "0", "performance_schema_digests_size": "100", "performance_schema_max_table_instances": "400",
		"performance_schema_max_thread_instances": "300", "performance_schema_error_size": "0",
		"performance_schema_accounts_size": "10", "performance_schema_users_size": "10", "performance_schema_hosts_size": "10",
	}
}

func smallMariaDB() map[string]string {
	return map[string]string{
		"innodb_buffer_pool_size": "64M", "innodb_log_file_size": "32M", "innodb_log_buffer_size": "2M", "max_connections": "100",
		"table_open_cache": "200", "table_open_cache_instances": "1", "innodb_purge_threads": "1",
		"aria_pagecache_buffer_size": "8M", "key_buffer_size": "1M",
	}
}

// SmallCluster is a Cluster of small MySQL servers.
func SmallCluster(key client.ObjectKey, instances int32) *api.Cluster {
	return MySQL().SmallCluster(key, instances)
}

// SmallCluster is a Cluster of small servers. With more than one, commits wait for one acknowledgement.
func (f Flavor) SmallCluster(key client.ObjectKey, instances int32) *api.Cluster {
	c := &api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name},
		Spec: api.ClusterSpec{
			VolumeRetention: api.VolumesDelete,

			Instances: instances,
			Flavor:    f.Name,
			ImageName: f.Image,
			MySQL:     api.MySQLConfiguration{Parameters: f.small()},
			Storage:   api.StorageConfiguration{Size: resource.MustParse("1Gi")},
		},
	}
	if instances > 1 {
		c.Spec.MinSyncReplicas = 1
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true)}
	}
	return c
}

// Smallest removes a small Cluster's replication settings, so that the defaults apply.
func Smallest(c *api.Cluster) *api.Cluster {
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 0, nil
	return c
}

// Asynchronous turns a Cluster's semi-sync off.
func Asynchronous(c *api.Cluster) *api.Cluster {
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 0, &api.SemiSyncConfiguration{Enabled: new(false)}
	return c
}
