//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// This file keeps a program responsive when its container is near its memory limit.
//
// Without swap, the kernel can then reclaim only file pages, which include the program's code. The program then waits
// for the disk at every step.

// maxLocked bounds the memory that mysqld can no longer get. It is also Linux's default RLIMIT_MEMLOCK.
const maxLocked = 8 << 20

// essential are prefixes of function names, most important first: the watchdog, then the lease and the probes.
var essential = [][]string{
	{"runtime", "internal/", "syscall.", "sync", "time.", "os.", "strconv.", "strings.", "golang.org/x/sys/", "cnmsql.co/operator/instance/replication/watchdog."},
	{
		"context.", "bytes.", "bufio.", "io.", "fmt.", "reflect.", "net.", "net/", "crypto/tls.", "crypto/internal/fips140/aes", "encoding/json",
		"golang.org/x/net/", "sigs.k8s.io/json", "k8s.io/client-go/rest.", "k8s.io/client-go/transport.", "k8s.io/apimachinery/pkg/runtime",
		"cnmsql.co/operator/instance/role/lease.", "cnmsql.co/operator/instance/control.", "cnmsql.co/operator/instance/replication/leaseholder.",
		"cnmsql.co/operator/instance/control/",
	},
}

// mapping is a range of addresses.
type mapping struct{ start, end uintptr }

// keepResident locks the program's essential pages, as far as RLIMIT_MEMLOCK allows. It needs no capability. The pages stay
// in memory for the other processes of the same file, too.
func keepResident() error {
	code, constants, err := ownMappings()
	if err != nil {
		return fmt.Errorf("reading the program's mappings: %w", err)
	}
	size := uintptr(os.Getpagesize())
	var pages []uintptr
	for _, prefixes := range essential {
		for page := code.start; page < code.end; page += size {
			if belongs(page, prefixes) || belongs(page+size-1, prefixes) {
				pages = append(pages, page)
			}
		}
	}
	// The constants begin with the type descriptors, which every allocation reads.
	for page := constants.start; page < constants.end; page += size {
		pages = append(pages, page)
	}
	for n, page := range pages[:min(len(pages), maxLocked/os.Getpagesize())] {
		if _, _, errno := unix.Syscall(unix.SYS_MLOCK, page, size, 0); errno != 0 {
			return fmt.Errorf("locking more than %d KiB: %w; raise the container runtime's memlock limit to 8 MiB", n*os.Getpagesize()>>10, errno)
		}
	}
	return nil
}

// belongs reports whether the function at an address has one of the prefixes. Inlined code counts as its caller's.
func belongs(address uintptr, prefixes []string) bool {
	f := runtime.FuncForPC(address)
	if f == nil {
		return false
	}
	name := runtime.FuncForPC(f.Entry()).Name()
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// ownMappings returns the mapping of this program's code, and the one that follows it.
func ownMappings() (code, constants mapping, err error) {
	text, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return code, constants, err
	}
	here := reflect.ValueOf(keepResident).Pointer()
	for line := range strings.Lines(string(text)) {
		code = constants
		if _, err := fmt.Sscanf(line, "%x-%x", &constants.start, &constants.end); err != nil || code.start <= here && here < code.end {
			return code, constants, err
		}
	}
	return code, constants, errors.New("none has the code")
}
