package core

import (
	"cnmsql.co/operator/controllers/topology/internal/election"
	"cnmsql.co/operator/controllers/topology/internal/group"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/lifecycle"
	"cnmsql.co/operator/controllers/topology/internal/primary"
)

type (
	// Rule is an entry of PrimaryRules or GroupRules.
	Rule = primary.Rule
	// Sign is an entry of PrimarySigns.
	Sign = health.Sign
	// Bar is an eligibility check; see Bars.
	Bar = election.Bar
	// Preference is an entry of Preferences.
	Preference = election.Preference
	// HoldbackRule is an entry of Holdbacks.
	HoldbackRule = election.HoldbackRule
	// ReinitRule is an entry of ReinitRules.
	ReinitRule = lifecycle.ReinitRule
	// AutoReinitRule is an entry of AutoReinitRules.
	AutoReinitRule = lifecycle.AutoReinitRule
)

// The rule tables, for documentation. In each of them the first entry that applies decides.
var (
	// PrimaryRules decide which instance is the primary.
	PrimaryRules = primary.Rules
	// GroupRules replace them in the mode groupReplication.
	GroupRules = group.Rules
	// PrimarySigns decide whether the primary has failed.
	PrimarySigns = health.PrimarySigns
	// Preferences order the eligible candidates of an election.
	Preferences = election.Preferences
	// Holdbacks delay or block the promotion of the best candidate.
	Holdbacks = election.Holdbacks
	// ReinitRules delay or refuse a request to re-clone an instance.
	ReinitRules = lifecycle.ReinitRules
	// AutoReinitRules delay or refuse an automatic re-clone. ReinitRules apply after them.
	AutoReinitRules = lifecycle.AutoReinitRules
)

// Bars are the eligibility checks of an election, in order.
func Bars() []Bar { return election.Bars() }
