package peers

import (
	"encoding/json"
	"maps"
	"net/netip"
	"os"
	"slices"

	"cnmsql.co/operator/instance/storage/file"
)

// AddressFile is the name of the file with the peers' last addresses, next to state.json.
const AddressFile = "peers.json"

// load reads the addresses that an earlier manager remembered. Without a usable file, only DNS is asked.
func (r *Resolver) load() {
	var stored map[string][]netip.Addr
	if text, err := os.ReadFile(r.o.StateFile); err != nil || json.Unmarshal(text, &stored) != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stored = stored
}

// remembered returns the last addresses of a host. It needs mu.
func (r *Resolver) remembered(host string) []netip.Addr {
	if addresses := r.known[host].addresses; len(addresses) > 0 {
		return addresses
	}
	return r.stored[host]
}

// save writes the peers' addresses if they have changed. It does not wait for an earlier write, which a frozen volume blocks.
func (r *Resolver) save(peers []string) {
	if r.o.StateFile == "" || !r.saveMu.TryLock() {
		return
	}
	defer r.saveMu.Unlock()
	r.mu.Lock()
	next := map[string][]netip.Addr{}
	for _, host := range peers {
		next[host] = r.remembered(host)
	}
	unchanged := len(next) == 0 || maps.EqualFunc(next, r.stored, slices.Equal)
	r.mu.Unlock()
	if unchanged {
		return
	}
	text, err := json.Marshal(next)
	if err == nil {
		err = file.Replace(r.o.StateFile, text, 0o640)
	}
	if err != nil {
		r.o.Log.V(1).Info("cannot store the peers' addresses", "error", err.Error())
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stored = next
}
