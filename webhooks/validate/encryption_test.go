package validate_test

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func TestEncryptionThatMissesDataOrKeysIsWarnedOf(t *testing.T) {
	const (
		mounted = `flavor: mariadb, volumeMounts: [{name: k, mountPath: /k}], `
		secret  = mounted + `volumes: [{name: k, secret: {secretName: k}}], `
		keyed   = `mysql: {plugins: [file_key_management.so], parameters: {innodb_encrypt_log: "ON", loose_file_key_management_filename: /k/keys`
	)
	for _, test := range []struct {
		spec, field string
		warned      bool
	}{
		{`storage: {storageClass: a}, backup: {volumeStore: {claimName: b}}`, "volumeStore", true},
		{`storage: {storageClass: a}, backup: {volumeStore: {claimName: b, encryptionKey: {name: k, key: k}}}`, "volumeStore", false},
		{`mysql: {parameters: {loose-binlog-encryption: "1"}}`, "binlog_encryption", true},
		{`mysql: {parameters: {default_table_encryption: "on"}}`, "default_table_encryption", true},
		{`mysql: {parameters: {default_table_encryption: "OFF"}}`, "default_table_encryption", false},
		{`mysql: {additionalConfigFiles: {a.cnf: innodb-redo-log-encrypt}}`, "innodb_redo_log_encrypt", true},
		{`flavor: mariadb, mysql: {parameters: {innodb_encrypt_tables: force}}`, "innodb_encrypt_tables", true},
		{`flavor: mariadb, mysql: {plugins: [file_key_management]}`, "file_key_management_filename", true},
		{`flavor: mariadb, mysql: {parameters: {loose_server_audit_file_path: /var/log/a.log}}`, "server_audit_file_path", true},
		{`flavor: mariadb, mysql: {parameters: {loose_server_audit_file_path: /var/lib/mysql/a.log}}`, "server_audit_file_path", false},
		{secret + keyed + `}}`, "file_key_management", false},
		{secret + keyed + `, loose_file_key_management_filekey: "FILE:/other"}}`, "file_key_management_filekey", true},
		{mounted + `volumes: [{name: k, emptyDir: {}}], ` + keyed + `}}`, "file_key_management_filename", true},
	} {
		t.Run(test.spec, func(t *testing.T) {
			g, c := NewWithT(t), &api.Cluster{}
			g.Expect(yaml.UnmarshalStrict([]byte("{"+test.spec+"}"), &c.Spec)).To(Succeed())
			want := ContainElement(ContainSubstring(test.field))
			if !test.warned {
				want = Not(want)
			}
			g.Expect(validate.Advice(c)).To(want)
		})
	}
}
