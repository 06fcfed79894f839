package format

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// A full backup expires like any other, which takes it out of plans and frees its binary logs. Only its deletion waits
// for the differential backups that need it.

const needSuffix = ".needs"

// HashesKey is the key of piece n of a full backup's page hashes. It ends like a part's, so that older versions delete
// it with the parts of a failed backup.
func HashesKey(id string, n int) string { return fmt.Sprintf("%shashes-%06d.part", BaseDir(id), n) }

// Need is a differential backup and its base. Its key is written before the backup starts, and shows the need while
// there is no readable manifest.
type Need struct{ ID, BaseID string }

// Key is the key of the object that records the need.
func (n Need) Key() string { return BaseDir(n.ID) + n.BaseID + needSuffix }

// ParseNeedKey is the inverse of Need.Key.
func ParseNeedKey(key string) (Need, bool) {
	id, name, _ := strings.Cut(strings.TrimPrefix(key, BasePrefix), "/")
	n := Need{ID: id, BaseID: strings.TrimSuffix(name, needSuffix)}
	return n, n.Key() == key
}

// Needs are those of an archive's differential backups.
type Needs []Need

// Of returns a backup that needs a base; empty if none does.
func (all Needs) Of(baseID string) string {
	for _, n := range slices.Backward(all) {
		if n.BaseID == baseID {
			return n.ID
		}
	}
	return ""
}

// Differentials are the needs of the catalog's backups.
func (c Catalog) Differentials() (needs Needs) {
	for _, m := range c.Bases {
		if m.Base != nil {
			needs = append(needs, Need{ID: m.ID, BaseID: m.Base.ID})
		}
	}
	return needs
}

// Retains reports whether a backup has expired, and is kept for the long term or for a differential one.
func (c Catalog) Retains(id string) bool {
	return c.Expired.HasBase(id) && (c.LongTerm.Holds(id) || !c.Expired.IsDeleted(id) && c.Differentials().Of(id) != "")
}

// NewestFull is the ID of the backup that the next differential one is compared with; empty if there is none. It may
// have expired.
func (c Catalog) NewestFull() string {
	for _, m := range slices.Backward(c.Bases) {
		switch {
		case m.Base != nil:
			return m.Base.ID
		case m.Version() == Format:
			return m.ID
		}
	}
	return ""
}

// AsBase describes a full backup, with its Parts, for the manifest of a differential one.
func (m Manifest) AsBase() *Base { return &Base{ID: m.ID, PartCount: len(m.Parts), Size: m.Size} }

// Full is what a differential backup's manifest shows of its base, as an entry of a Catalog.
func (m Manifest) Full() Manifest {
	return Manifest{ID: m.Base.ID, Method: m.Method, PartCount: m.Base.PartCount, Size: m.Base.Size, Recipient: m.Recipient}
}

// Keeping returns e with a new grace period for each base that is needed.
func (e Expired) Keeping(needs Needs, now time.Time) Expired {
	e.Bases = slices.Clone(e.Bases)
	for i, b := range e.Bases {
		if needs.Of(b.ID) != "" {
			e.Bases[i].At = now
		}
	}
	return e
}

// WithDeleted returns e with a base that the user has deleted.
func (e Expired) WithDeleted(id string, now time.Time) Expired {
	e.Format = Format
	others := slices.DeleteFunc(slices.Clone(e.Bases), func(b ExpiredBase) bool { return b.ID == id })
	e.Bases = slices.Concat(others, []ExpiredBase{{ID: id, At: now, Deleted: true}})
	return e
}

// IsDeleted reports whether the user has deleted a base.
func (e Expired) IsDeleted(id string) bool {
	return slices.ContainsFunc(e.Bases, func(b ExpiredBase) bool { return b.ID == id && b.Deleted })
}
