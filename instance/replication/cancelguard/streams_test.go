package cancelguard

import (
	"context"
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
)

func TestOnlyATimeoutOnEveryStreamCounts(t *testing.T) {
	socket := func(port uint16, state, timer, timeouts int) string {
		return fmt.Sprintf("1: 010200C0:0CEA 020200C0:%04X %02X 00000100:00000000 %02X:00000014 %08X 0 0 1 1\n", port, state, timer, timeouts)
	}
	first := "sl local_address rem_address st tx_queue rx_queue tr tm->when retrnsmt uid\n" + socket(40001, 1, 1, 1)
	for name, tc := range map[string]struct {
		second string
		want   bool
	}{
		"both time out":               {socket(40002, 1, 1, 10), true},
		"a client does not":           {socket(40002, 1, 1, 1) + socket(40003, 1, 0, 0), true},
		"one is sending":              {socket(40002, 1, 1, 0), false},
		"one has a full window":       {socket(40002, 1, 4, 0), false},
		"one is not listed":           {"", false},
		"only a closed one times out": {socket(40002, 4, 1, 1), false},
		"two hosts use the same port": {socket(40002, 1, 0, 0) + socket(40002, 1, 1, 1), false},
	} {
		if got := allRetransmit(first+tc.second, []uint16{40001, 40002}); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if allRetransmit(first, nil) {
		t.Error("got true without a stream")
	}
}

func TestALastingTimeoutLimitsLoginsAlthoughAReplicaAnswers(t *testing.T) {
	f := newFixture(t)
	f.server.streamPorts = func(context.Context) ([]uint16, error) { return []uint16{0x9C41}, nil }
	read := func(times, timeouts int) {
		f.server.sockets = func() (string, error) { return fmt.Sprintf("1: 0:0CEA 0:9C41 01 1:0 01:1 %08X", timeouts), nil }
		for range times {
			if f.probe != nil {
				e := &evidence{report: &peerReport{}}
				e.connected.Store(true)
				e.greeted.Store(true)
				f.probe.replicas["c-2"] = e
			}
			f.read(1)
		}
	}
	f.counters.Waiting = 1
	read(100, 0)
	read(2, 1)
	read(1, 0)
	read(2, 1)
	f.Expect(f.limited).To(BeFalse(), "the retransmission has arrived")
	read(1, 1)
	f.Expect(f.limited).To(BeTrue())
}
