//go:build !linux

package mariabackup

import "os"

func widen(*os.File) {}
