//go:build !linux

package pack

import "os"

// nextData finds no holes. Other systems only unpack, in the plugin.
func nextData(_ *os.File, from, size int64) (start, end int64, err error) { return from, size, nil }
