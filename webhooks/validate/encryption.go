package validate

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/podlayout"
)

// defaultBinlogClass refuses binary logs that miss the data's class by omission. Scratch volumes inherit it.
func defaultBinlogClass(c *api.Cluster) field.ErrorList {
	class, logs := c.Spec.Storage.Class(), c.Spec.BinlogStorage
	if class == nil || logs == nil || logs.Class() != nil {
		return nil
	}
	return field.ErrorList{field.Required(spec.Child("binlogStorage", "storageClass"), fmt.Sprintf(
		"binary logs hold rows, and would get the default StorageClass, which may not be encrypted: write storageClass: %q, as in spec.storage, or name another", *class))}
}

func plainVolumeStore(c *api.Cluster) string {
	class, store := c.Spec.Storage.Class(), c.BackupStore().VolumeStore
	if class == nil || store == nil || store.EncryptionKey != nil {
		return ""
	}
	return fmt.Sprintf("spec.backup.volumeStore: has no encryptionKey, and its claim does not inherit the StorageClass %q of spec.storage. "+
		"To encrypt backups, set the key or check the claim's class", *class)
}

// The options that need MySQL's keyring, and those that need a key management plugin of MariaDB.
var (
	keyringOptions = []string{
		"binlog_encryption", "binlog_rotate_encryption_master_key_at_startup", "default_table_encryption", "innodb_redo_log_encrypt", "innodb_undo_log_encrypt",
	}
	keyPluginOptions = []string{
		"aria_encrypt_tables", "encrypt_tmp_disk_tables", "encrypt_tmp_files", "innodb_encrypt_log", "innodb_encrypt_tables", "innodb_encrypt_temporary_tables",
	}
)

// enabledOptions lists those of the options that the Cluster turns on.
func enabledOptions(c *api.Cluster, options []string) string {
	m := &c.Spec.MySQL
	return strings.Join(slices.DeleteFunc(slices.Clone(options), func(option string) bool {
		value, set := mycnf.Value(m.Parameters, m.AdditionalConfigFiles, option)
		return !set || !strings.EqualFold(value, "FORCE") && !mycnf.Enabled(m.Parameters, m.AdditionalConfigFiles, option)
	}), ", ")
}

// missingKeyring only warns, because admission cannot see a keyring manifest in the image. A keyring in
// spec.mysql.plugins does not count: it loads after InnoDB.
func missingKeyring(c *api.Cluster) string {
	options := enabledOptions(c, keyringOptions)
	early, _ := mycnf.Value(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles, "early_plugin_load")
	if options == "" || strings.Contains(early, "keyring") {
		return ""
	}
	return "spec.mysql: " + options + " cannot work without a keyring, and the operator sets up none. Unless the image loads one, the server " +
		"fails to start, rejects new tables or leaves data unencrypted. Use an encrypted StorageClass instead"
}

// missingKeyPlugin only warns, because the plugin may have been installed with SQL.
func missingKeyPlugin(c *api.Cluster) string {
	options := enabledOptions(c, keyPluginOptions)
	if options == "" || slices.ContainsFunc(c.Spec.MySQL.Plugins, func(p string) bool { return strings.HasSuffix(mycnf.PluginName(p), "_key_management") }) {
		return ""
	}
	return "spec.mysql: " + options + " cannot work without a key management plugin, and spec.mysql.plugins has none. The server fails to start " +
		"or to create tables. Use an encrypted StorageClass instead, or on MariaDB add file_key_management and a key file"
}

func missingKeyFile(c *api.Cluster) string {
	m := &c.Spec.MySQL
	if !slices.ContainsFunc(m.Plugins, func(p string) bool { return mycnf.PluginName(p) == "file_key_management" }) {
		return ""
	}
	const (
		fileOption, passwordOption = "file_key_management_filename", "file_key_management_filekey"
		problem                    = " names no file in a mounted Secret, so instances or backup Jobs may lack the keys. " +
			"Mount the Secret with spec.volumes and spec.volumeMounts, and set the file's absolute path"
	)
	if file, _ := mycnf.Value(m.Parameters, m.AdditionalConfigFiles, fileOption); !podlayout.OptionFileShared(c, file) {
		return "spec.mysql: " + fileOption + problem
	}
	if file, _ := mycnf.Value(m.Parameters, m.AdditionalConfigFiles, passwordOption); strings.HasPrefix(file, "FILE:") && !podlayout.OptionFileShared(c, file) {
		return "spec.mysql: " + passwordOption + problem
	}
	return ""
}
