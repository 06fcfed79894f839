package main

import (
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/internal/proxy"
)

const requiredProxyFlags = "--cluster demo --namespace shop --trust-dir /trust "

func TestTheProxyTakesSecretsWithAndWithoutAUser(t *testing.T) {
	c, err := parseProxy(strings.Fields(requiredProxyFlags + "--listen [::1]:3307 --secret-dir /a --secret-dir x=y=/b"))
	if want := []proxy.LoginSecret{{Dir: "/a"}, {User: "x=y", Dir: "/b"}}; err != nil || !slices.Equal(c.proxy.Secrets, want) {
		t.Errorf("got %+v, %v", c.proxy.Secrets, err)
	}
}

func TestTheProxyRefusesBadFlags(t *testing.T) {
	for _, bad := range []string{"--listen :3306", "--listen 0.0.0.0:3306", "--cluster=", "--hold-timeout 0s", "--max-connections -1", "demo"} {
		if _, err := parseProxy(strings.Fields(requiredProxyFlags + bad)); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}
