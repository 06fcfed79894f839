//go:build !linux

package pack

import "os"

// startWriteBack does nothing. Only the plugin runs on other systems.
func startWriteBack(*os.File, int64, int64) {}
