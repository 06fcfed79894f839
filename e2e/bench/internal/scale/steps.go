package scale

import (
	"context"
	"slices"
)

// step is a part of a Cluster's life, or a baseline.
type step struct {
	name string
	// in lists the dimensions whose cases have the step; nil means all.
	in []dimension
	// required steps run whatever -steps says. The failure of a setup step ends the case.
	required, setup bool
	// with names the step that selects this one too.
	with string
	// scales means that the step's time has a target.
	scales bool
	// prepare is optional, and not measured.
	prepare func(*life, context.Context) error
	run     func(*life, context.Context, figures) error
}

// The steps that others or the targets refer to.
const (
	stepCommits  = "commits"
	stepFewLogs  = "commits-40-logs"
	stepArchive  = "archive"
	stepAlone    = "quiet-alone"
	stepJoin     = "join"
	stepQuiet    = "quiet"
	stepByHand   = "clone-tar-upload"
	stepBackup   = "backup"
	stepReclone  = "reclone"
	stepDownload = "download"
	stepRecovery = "recovery"
)

// allSteps returns the steps in their order.
func allSteps() []step {
	only := func(d ...dimension) []dimension { return d }
	lives := only(rows, tables, logs, sessions)
	return []step{
		{name: "create", required: true, setup: true, run: (*life).create},
		{name: "load", required: true, setup: true, run: (*life).load},
		{name: "throttle", required: true, setup: true, run: (*life).throttle},
		{name: stepArchive, in: only(burst), prepare: (*life).ensureBackup, run: (*life).archive},
		{name: stepFewLogs, in: only(logs), with: stepCommits, prepare: (*life).addFewLogs, run: (*life).scraped},
		{name: "add-logs", in: only(logs), required: true, setup: true, run: (*life).addManyLogs},
		{name: stepCommits, in: only(logs), run: (*life).scraped},
		{name: stepAlone, in: only(rows), with: stepJoin, run: (*life).quiet},
		{name: stepJoin, in: lives, scales: true, prepare: (*life).openSessions, run: (*life).join},
		{name: stepQuiet, in: only(rows), required: true, prepare: (*life).awaitWrites, run: (*life).quiet},
		{name: stepBackup, in: lives, scales: true, run: (*life).backup},
		{name: "verify", in: lives, scales: true, prepare: (*life).ensureBackup, run: (*life).verify},
		{name: stepReclone, in: lives, scales: true, prepare: (*life).awaitScratchFreed, run: (*life).reclone},
		{name: stepByHand, in: only(rows), prepare: (*life).awaitScratchFreed, run: (*life).backUpByHand},
		{name: "switchover", in: only(sessions), scales: true, prepare: (*life).openSessions, run: (*life).switchover},
		{name: "failover", in: lives, scales: true, prepare: (*life).openSessions, run: (*life).failover},
		{name: "rehearsal", in: lives, scales: true, run: (*life).rehearse},
		{name: "check", required: true, run: (*life).check},
		{name: stepDownload, in: only(rows), with: stepRecovery, prepare: (*life).ensureBackup, run: (*life).download},
		{name: stepRecovery, in: lives, scales: true, prepare: (*life).deleteSource, run: (*life).recoverCluster},
	}
}

// optionalSteps returns the values of -steps.
func optionalSteps() (names []string) {
	for _, s := range allSteps() {
		if !s.required && s.with == "" {
			names = append(names, s.name)
		}
	}
	return names
}

// plan returns the steps of a case.
func plan(d dimension, chosen []string) []step {
	return slices.DeleteFunc(allSteps(), func(s step) bool {
		applies := s.in == nil || slices.Contains(s.in, d)
		wanted := s.required || slices.Contains(chosen, s.name) || slices.Contains(chosen, s.with)
		return !applies || !wanted
	})
}
