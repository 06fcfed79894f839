package proxies

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
)

// podID returns rolestream.State.Pod, which is the same after an exec. A Pod can outlast a reboot of its node, so the
// boot counts too, if it is readable. The ID is a hash because the stream's clients are anonymous.
func podID(podUID string) string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	sum := sha256.Sum256(append(boot, podUID...))
	return hex.EncodeToString(sum[:8])
}
