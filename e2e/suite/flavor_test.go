package suite

import (
	"context"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// behavior is what single tests do or expect differently on each flavor.
type behavior struct {
	// unknownColumn and unknownOption begin the client's error output.
	unknownColumn, unknownOption string
	heartbeatTable               bool
	// logResolution is that of the times in the binary log.
	logResolution time.Duration
	// damage is a shell command in the data directory, after which the server does not start and names ibdata1.
	damage string
	// failsAtStart passes the check of the configuration.
	failsAtStart badParameter
	// writeOnReplica runs a statement despite read-only mode. It may have to be retried.
	writeOnReplica func(ctx context.Context, e *framework.Environment, pod client.ObjectKey, cluster, statement string) error
	// holdApplier makes a replica lag while it continues to receive.
	holdApplier func(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) (resume func() error)
}

// badParameter is a setting with the pattern of the server's error and the operator's remedy.
type badParameter struct{ parameter, value, pattern string }

func expected() behavior {
	return map[api.Flavor]behavior{
		api.FlavorMySQL: {
			unknownColumn:  "ERROR 1054 (42S22) at line 1: Unknown column 'nonsense' in 'field list'\n",
			unknownOption:  "mysql: [ERROR] unknown option '--nonsense'.\n",
			heartbeatTable: true,
			logResolution:  time.Microsecond,
			damage:         "rm ibdata1",
			failsAtStart:   badParameter{"authentication_policy", "nonsense,,", `MY-013797 Option --authentication-policy is set to an invalid value\..*; correct spec\.mysql\.parameters`},
			writeOnReplica: func(ctx context.Context, e *framework.Environment, pod client.ObjectKey, cluster, statement string) error {
				return e.SQL(ctx, pod, cluster, "SET GLOBAL super_read_only = OFF; "+statement+"; SET GLOBAL super_read_only = ON")
			},
			holdApplier: delayApplier,
		},
		api.FlavorMariaDB: {
			unknownColumn: "--------------\nSELECT nonsense\n--------------\n\nERROR 1054 (42S22) at line 1: Unknown column 'nonsense' in ",
			unknownOption: "mariadb: unknown option '--nonsense'\n",
			logResolution: time.Second,
			damage:        "rm ibdata1 && echo damaged >ibdata1",
			failsAtStart:  badParameter{"innodb_temp_data_file_path", "/nonexistent/x:12M", `.*/nonexistent/x.*; see kubectl logs `},
			writeOnReplica: func(ctx context.Context, e *framework.Environment, pod client.ObjectKey, cluster, statement string) error {
				return e.ControlSQL(ctx, pod, cluster, statement)
			},
			holdApplier: blockApplier,
		},
	}[tested.Name]
}
