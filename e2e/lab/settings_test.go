package main

import (
	"os"
	"strings"
	"testing"

	"cnmsql.co/operator/e2e/lab/internal/state"
)

func TestInvalidSettingsAreRefusedByName(t *testing.T) {
	for _, pair := range []string{"KUBERNETES_VERSION=latest", "CNMSQL_LAB_DNS_TTL=0", "CNMSQL_LAB_DNS_TTL=30s", "CNMSQL_LAB_DNS_TTL=3601"} {
		name, value, _ := strings.Cut(pair, "=")
		_, err := parseSettings(func(n string) string { return map[string]string{name: value}[n] })
		if err == nil || !strings.Contains(err.Error(), pair) {
			t.Errorf("%s: %v", pair, err)
		}
	}
}

func TestTheDNSTTLReachesCoreDNS(t *testing.T) {
	manifest, err := os.ReadFile("manifests/coredns.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]string{"": "5", "30": "30"} {
		s, err := parseSettings(func(n string) string { return map[string]string{"CNMSQL_LAB_DNS_TTL": value}[n] })
		text := s.fill(string(manifest))
		if err != nil || !strings.Contains(text, "ttl "+want+"\n") || !strings.Contains(text, "cache "+want+"\n") {
			t.Errorf("%q: %v\n%s", value, err, text)
		}
	}
}

func TestARunningLabWithOtherSettingsIsRefused(t *testing.T) {
	l := lab{dir: state.Dir(t.TempDir())}
	if err := l.saveSettings("1.33.4"); err != nil {
		t.Fatal(err)
	}
	for s, ok := range map[settings]bool{
		{}: true, {Kubernetes: "1.33.4"}: true, {DNSTTL: 5}: true, {Kubernetes: "1.34.3"}: false, {"1.33.4", 30}: false,
	} {
		l.settings = s
		if err := l.checkSettings(); (err == nil) != ok {
			t.Errorf("%v: %v", s, err)
		}
	}
}
