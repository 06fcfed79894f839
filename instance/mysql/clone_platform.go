package mysql

import "fmt"

// errClonePlatform is ER_CLONE_PLATFORM: the donor runs on another CPU architecture.
const errClonePlatform = 3866

// withPlatformRemedy adds the remedy to the error of a clone across CPU architectures, which no retry fixes.
func withPlatformRemedy(err error) error {
	if number(err) != errClonePlatform {
		return err
	}
	return fmt.Errorf("%w (all instances must run on the primary's CPU architecture: "+
		"set kubernetes.io/arch in spec.affinity.nodeSelector, then delete this instance's Pod and PVC)", err)
}
