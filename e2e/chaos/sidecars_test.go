package main

import "testing"

func TestSessionCountersAreSummedOverProcesses(t *testing.T) {
	const scrape = `# TYPE cnmsql_proxy_sessions_moved_total counter
cnmsql_proxy_sessions 7
cnmsql_proxy_sessions_moved_total 3
cnmsql_proxy_sessions_closed_total{reason="a"} 0
cnmsql_proxy_sessions_closed_total{reason="b"} 2
`
	if got, want := describeSessions([]string{scrape, scrape}), "sessions moved 6, closed 4\n    closed with reason b: 4"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
