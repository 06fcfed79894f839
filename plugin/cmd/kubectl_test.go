package cmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// recordingKubectl logs the protocol, the command and the input of each run. A proxy may refuse SPDY.
// It prints the marker of a script's client, as the Pod does.
const recordingKubectl = `#!/bin/sh
protocol=websockets
if [ "$KUBECTL_REMOTE_COMMAND_WEBSOCKETS" = false ]; then protocol=spdy; fi
if [ "$protocol" = "$REFUSED" ]; then exit 1; fi
if [ $# -gt 8 ]; then echo "$8$$" >&2; fi
shift $(($# - 1))
echo "$protocol $1 <$(cat)" >>"$0.log"
`

func TestStreamsThatMayStallAvoidWebSockets(t *testing.T) {
	for name, tc := range map[string]struct{ flag, variable, refused, want string }{
		"a script":             {flag: "--stdin", want: "spdy : <\nspdy client <SQL\n"},
		"a proxy without SPDY": {flag: "--stdin", refused: "spdy", want: "websockets client <SQL\n"},
		"the user's choice":    {flag: "--stdin", variable: "true", want: "websockets client <SQL\n"},
		"a terminal":           {flag: "--tty", want: "websockets client <SQL\n"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte(recordingKubectl), 0o755); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
			t.Setenv("REFUSED", tc.refused)
			if t.Setenv(webSocketsVariable, tc.variable); tc.variable == "" {
				os.Unsetenv(webSocketsVariable)
			}
			err := runKubectl(t.Context(), strings.NewReader("SQL"), "exec", tc.flag, "c1-1", "--", "client")
			if got, _ := os.ReadFile(filepath.Join(dir, "kubectl.log")); err != nil || string(got) != tc.want {
				t.Errorf("ran %q, want %q: %v", got, tc.want, err)
			}
		})
	}
}
