package config

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config/reload"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/pod/serverconfig"
)

// podSize is what the server is sized for. It is stored for the life of the Pod, because the environment has the limit
// of the moment when the container started.
type podSize struct {
	// Initial is what the Pod started with. MemoryLimit is the present limit in bytes, or 0 if there is none.
	Initial     mycnf.Memory `json:"initial"`
	MemoryLimit uint64       `json:"memoryLimit"`
	// InitialMilliCPU is 0 without a CPU request or limit.
	InitialMilliCPU uint64 `json:"initialMilliCPU,omitempty"`
	// Resized is the last request that was applied, or that the Pod started with.
	Resized api.ResizeRequest `json:"resized,omitzero"`
}

func (c *Configurer) sizeFile() string { return filepath.Join(c.Paths.Run, "size.json") }

// podSize reads the file only once.
func (c *Configurer) podSize() podSize {
	if c.size.Load() == nil {
		var s podSize
		if stored, err := os.ReadFile(c.sizeFile()); err != nil || json.Unmarshal(stored, &s) != nil {
			s = podSize{MemoryLimit: c.MemoryLimit}
		}
		c.size.CompareAndSwap(nil, &s)
	}
	return *c.size.Load()
}

func (c *Configurer) storeSize(s podSize) error {
	stored, _ := json.Marshal(s) // numbers and strings can be encoded
	if err := file.Replace(c.sizeFile(), stored, 0o640); err != nil {
		return fmt.Errorf("recording the size of the Pod: %w", err)
	}
	c.size.Store(&s)
	return nil
}

// beginSize records the size of a new Pod. An open request was meant for its predecessor.
func (c *Configurer) beginSize(own *api.Cluster) error {
	in := serverconfig.Input(own)
	in.MemoryLimitBytes = c.MemoryLimit
	in.Server.Flavor = c.Dialect.OrDefault().Flavor
	return c.storeSize(podSize{Initial: in.Memory(), InitialMilliCPU: in.Tuning.MilliCPU, MemoryLimit: c.MemoryLimit, Resized: c.resizeRequest(own)})
}

// resizeRequest is the operator's request to size this instance for a Cluster's spec; zero if there is none.
func (c *Configurer) resizeRequest(own *api.Cluster) api.ResizeRequest {
	r := own.Status.Rollout
	if r == nil || r.Step == nil || r.Step.Instance != c.Instance || r.Step.Resize == nil || r.Step.Resize.Revision != own.Revision() {
		return api.ResizeRequest{}
	}
	return *r.Step.Resize
}

// wantedSize takes the memory limit from the spec only on request. Until then the Pod may not have that much.
func (c *Configurer) wantedSize(own *api.Cluster) reload.Size {
	stored := c.podSize()
	s := reload.Size{Request: c.resizeRequest(own), Applied: stored.Resized, MemoryLimit: stored.MemoryLimit}
	if s.Open() {
		s.MemoryLimit = uint64(max(own.Spec.Resources.Limits.Memory().Value(), 0)) // #nosec G115 -- not negative
	}
	return s
}

// commitSize records that the server has been sized as requested.
func (c *Configurer) commitSize(s reload.Size) error {
	if !s.Open() {
		return nil
	}
	size := c.podSize()
	size.MemoryLimit, size.Resized = s.MemoryLimit, s.Request
	return c.storeSize(size)
}

// dropPageCache asks the kernel to evict the files in a directory from its cache. The kubelet counts that cache as memory
// in use, and does not lower a limit below it. Errors are ignored, because the kubelet checks the result.
func dropPageCache(dir string) {
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, _ error) error {
		if entry == nil || !entry.Type().IsRegular() {
			return nil
		}
		if fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0); err == nil {
			_ = unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED)
			_ = unix.Close(fd)
		}
		return nil
	})
}
