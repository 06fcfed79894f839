package lag

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// stored is a sample in Options.File. With it, a replica that restarts while the primary is down can still be checked
// against maxReplicationLag.
type stored struct {
	ClusterUID string    `json:"clusterUID"`
	At         time.Time `json:"at"`
	Position   gtid.Set  `json:"position"`
}

// persist loads the stored sample and then stores each newly executed one, until ctx is done.
func (m *Meter) persist(ctx context.Context) {
	cluster := m.o.Report().ClusterUID
	if err := m.load(cluster); err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.o.Log.V(1).Info("cannot read the last lag sample", "error", err.Error())
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.save:
		}
		if err := m.store(cluster); err != nil {
			m.o.Log.V(1).Info("cannot store the lag sample", "error", err.Error())
		}
		clock.Sleep(ctx, api.MinHeartbeatInterval)
	}
}

// load adds the stored sample as a pending one: the data may have changed since. A sample from the future is ignored.
func (m *Meter) load(cluster string) error {
	text, err := os.ReadFile(m.o.File)
	if err != nil {
		return err
	}
	var s stored
	if err := json.Unmarshal(text, &s); err != nil {
		return err
	}
	if age := time.Since(s.At); age >= 0 && s.ClusterUID == cluster {
		m.add(sample{m.o.Clock.Now() - age, s.Position})
	}
	return nil
}

// store does not sync the file. Losing it makes the lag larger or unknown, never smaller.
func (m *Meter) store(cluster string) error {
	m.mu.Lock()
	s := m.samples.executed
	m.mu.Unlock()
	if s == nil {
		return nil
	}
	text, err := json.Marshal(stored{cluster, time.Now().Add(s.at - m.o.Clock.Now()).UTC(), s.position})
	if err != nil {
		return err
	}
	if err := os.WriteFile(m.o.File+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(m.o.File+".new", m.o.File)
}
