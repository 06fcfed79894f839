package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"

	"cnmsql.co/operator/e2e/lab/internal/build"
	"cnmsql.co/operator/e2e/lab/internal/state"
)

const (
	defaultDNSTTL = 5
	maxDNSTTL     = 3600 // CoreDNS's limit
	settingsFile  = "settings.json"
)

// settings come from the environment, so that they reach the lab through every make target. A zero value is not set.
type settings struct {
	// Kubernetes is a full version.
	Kubernetes string
	// DNSTTL is in seconds.
	DNSTTL int
}

func (s settings) String() string {
	return fmt.Sprintf("Kubernetes %s, DNS TTL %d s", cmp.Or(s.Kubernetes, "of unknown version"), s.DNSTTL)
}

func parseSettings(getenv func(string) string) (s settings, err error) {
	if v := getenv("KUBERNETES_VERSION"); v != "" {
		if s.Kubernetes, err = build.KubernetesRelease(v); err != nil {
			return s, err
		}
	}
	if v := getenv("CNMSQL_LAB_DNS_TTL"); v != "" {
		if s.DNSTTL, err = strconv.Atoi(v); err != nil || s.DNSTTL < 1 || s.DNSTTL > maxDNSTTL {
			return s, fmt.Errorf("CNMSQL_LAB_DNS_TTL=%s is invalid: use a number of seconds from 1 to %d", v, maxDNSTTL)
		}
	}
	return s, nil
}

func (s settings) dnsTTL() int { return cmp.Or(s.DNSTTL, defaultDNSTTL) }

// fill puts the settings into a manifest.
func (s settings) fill(manifest string) string {
	return strings.ReplaceAll(manifest, "@DNSTTL@", strconv.Itoa(s.dnsTTL()))
}

// metBy reports whether a running lab has every value that is set in s.
func (s settings) metBy(running settings) bool {
	return running == settings{cmp.Or(s.Kubernetes, running.Kubernetes), cmp.Or(s.DNSTTL, running.DNSTTL)}
}

func (l lab) saveSettings(kubernetes string) error {
	text, err := json.Marshal(settings{kubernetes, l.settings.dnsTTL()})
	if err != nil {
		return err
	}
	return state.Write(l.dir.Path(settingsFile), text, 0o644)
}

func (l lab) runningSettings() (s settings, err error) {
	text, err := os.ReadFile(l.dir.Path(settingsFile))
	if err != nil {
		return s, err
	}
	return s, json.Unmarshal(text, &s)
}

// checkSettings refuses a running lab that differs from the environment: a test would silently run on the wrong one.
func (l lab) checkSettings() error {
	if l.settings == (settings{}) {
		return nil
	}
	running, err := l.runningSettings()
	if err != nil {
		return fmt.Errorf("read the settings of the running lab: %w; run lab down first", err)
	}
	if !l.settings.metBy(running) {
		return fmt.Errorf("a lab is up with %s: run lab down first, or unset KUBERNETES_VERSION and CNMSQL_LAB_DNS_TTL", running)
	}
	return nil
}
