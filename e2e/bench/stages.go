package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// stage is a step of a change of primary. A run's stages summarize its timeline.
type stage string

const (
	stageLeader   stage = "standby leads"
	stageRecorded stage = "transition recorded"
	stageElected  stage = "replica elected"
	stageLease    stage = "lease taken"
	stagePromoted stage = "promoted"
	stageLabelled stage = "labelled"
	stageEndpoint stage = "endpoint ready"
	stageDirect   stage = "direct write"
	stageService  stage = "write through the Service"
)

// startStages begins to record stages. Changes before the fault are not stages.
func (t *timeline) startStages() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reached = map[stage]time.Time{}
}

// reach records when a stage was first reached.
func (t *timeline) reach(s stage, at time.Time) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, known := t.reached[s]; t.reached != nil && !known {
		t.reached[s] = at
	}
}

// stages lists the stages in the order of time, in milliseconds since zero.
func (t *timeline) stages(zero time.Time) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var parts []string
	for _, s := range slices.SortedFunc(maps.Keys(t.reached), func(a, b stage) int { return t.reached[a].Compare(t.reached[b]) }) {
		parts = append(parts, fmt.Sprintf("%s %d", s, t.reached[s].Sub(zero).Milliseconds()))
	}
	return strings.Join(parts, ", ")
}
