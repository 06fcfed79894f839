package protocol

import (
	"slices"
	"strings"
)

// Tier is a reason to keep a backup beyond the recovery window.
type Tier string

// The tiers.
const (
	TierWeekly  Tier = "weekly"
	TierMonthly Tier = "monthly"
	TierYearly  Tier = "yearly"
)

// Tiers are all of them, shortest first.
func Tiers() []Tier { return []Tier{TierWeekly, TierMonthly, TierYearly} }

// LongTermBackups names the backups of each tier by the first characters of their IDs, so that the largest policy fits
// into MaxJobResult. It decides only about Backup objects, never about data.
type LongTermBackups map[Tier]string

func shortID(id string) string { return id[:min(len(id), 8)] }

// Add records a backup of a tier.
func (l *LongTermBackups) Add(tier Tier, id string) {
	(*l)[tier] = strings.TrimSpace((*l)[tier] + " " + shortID(id))
}

// Of returns the names of a backup's tiers. l may be nil.
func (l *LongTermBackups) Of(id string) (tiers []string) {
	for _, tier := range Tiers() {
		if l != nil && slices.Contains(strings.Fields((*l)[tier]), shortID(id)) {
			tiers = append(tiers, string(tier))
		}
	}
	return tiers
}
