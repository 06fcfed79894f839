package mysql

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// withPlatformRemedy adds the remedy to the error of a clone across CPU architectures, which no retry fixes.
func withPlatformRemedy(d *flavor.Dialect, err error) error {
	if !sqlconn.HasErrno(err, d.Errors.ClonePlatform...) {
		return err
	}
	return fmt.Errorf("%w (all instances must run on the primary's CPU architecture: "+
		"set kubernetes.io/arch in spec.affinity.nodeSelector, then delete this instance's Pod and PVC)", err)
}
