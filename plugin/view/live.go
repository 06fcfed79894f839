package view

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// binlogsStale is the age from which the figures of the binary logs are marked as old.
const binlogsStale = 2 * time.Minute

// remarks lists what sets an instance apart, without being a problem now.
func (i Instance) remarks() (out []string) {
	if i.NeverPromote {
		out = append(out, "neverPromote")
	}
	if l := i.Live; l != nil && l.DelaySeconds > 0 {
		out = append(out, "delayed by "+age(time.Duration(l.DelaySeconds)*time.Second))
	}
	if l := i.Live; l != nil && l.Crashes > 0 {
		out = append(out, fmt.Sprint("mysqld restarts: ", l.Crashes))
	}
	if i.LastTermination != "" {
		out = append(out, "last container exit: "+i.LastTermination)
	}
	return out
}

func (i Instance) problems() []string {
	if i.Live == nil {
		return i.Trouble
	}
	return slices.Concat(i.Live.Problems, i.Trouble)
}

func (i Instance) whyLags() []string {
	switch l := i.Lag; {
	case l == nil:
		return nil
	case l.Seconds == 0:
		return []string{l.Message}
	default:
		return []string{age(time.Duration(l.Seconds)*time.Second) + " behind: " + l.Message}
	}
}

func (s Status) storageText(b *strings.Builder, on Screen) {
	const logVolume, requested = "BINLOG VOLUME", "OWN FILES"
	t := table{indent: "  ", head: []string{"NAME", "DATA VOLUME", logVolume, requested, "BINARY LOGS"}, spare: []string{requested}, prose: 24}
	for _, i := range s.tree() {
		if i.Live == nil {
			continue
		}
		use, own := map[string]string{}, "-"
		for _, v := range i.Live.Volumes {
			use[v.Name] = fmt.Sprintf("%d%% of %s", v.Percent, size(v.SizeBytes))
		}
		if l := i.Live.Binlogs; l != nil && l.RequestedBytes > 0 {
			own = size(l.UsedBytes) + " of " + size(l.RequestedBytes)
		}
		t.row(i.Name, cmp.Or(use[protocol.VolumeData], unknown), cmp.Or(use[protocol.VolumeBinlog], "-"), own, binlogsText(i.Live.Binlogs, on.Now))
	}
	for n, column := range t.head {
		if !slices.ContainsFunc(t.rows, func(row []string) bool { return row[n] != "-" }) {
			t.omit = append(t.omit, column)
		}
	}
	if len(t.rows) > 0 {
		b.WriteString("\nStorage\n")
		t.write(b, on.Width)
	}
}

func binlogsText(l *protocol.Binlogs, now time.Time) string {
	if l == nil {
		return unknown
	}
	text := fmt.Sprintf("%s in %d files", size(l.Bytes), l.Files)
	if l.Files == 1 {
		text = strings.TrimSuffix(text, "s")
	}
	switch l.KeptBy {
	case protocol.HoldExpiry:
		if l.ExpireSeconds == 0 {
			text += ", kept until space runs low"
		} else {
			text += ", kept for " + age(time.Duration(l.ExpireSeconds)*time.Second)
		}
	case protocol.HoldSettings:
		text += ", never purged: expiry is off in the server's settings"
	case protocol.HoldArchive:
		text += ", kept until archived"
	case protocol.HoldInstances:
		text += ", kept until applied by " + strings.Join(l.NeededBy, ", ")
	case protocol.HoldServer:
		text += ", kept by mysqld: a replica or a backup may be using them"
	}
	if now.Sub(l.CheckedAt) >= binlogsStale {
		text += " (" + since(&l.CheckedAt, now) + " ago)"
	}
	return text
}

func size(bytes uint64) string { return Bytes(int64(min(bytes, math.MaxInt64))) } // #nosec G115 -- bounded
