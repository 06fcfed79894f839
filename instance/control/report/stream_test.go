package report

import (
	"testing"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestSlowReaderMissesLinesButNotTheLast(t *testing.T) {
	lines := make(chan []byte, 1)
	for i := range 5 {
		offer(lines, []byte{byte(i)})
	}
	if got := <-lines; got[0] != 4 {
		t.Errorf("line %d", got[0])
	}
}

// The operator must stop routing reads to a replica with errant transactions.
func TestWriteOnReplicaIsReportedAtOnce(t *testing.T) {
	const uuidA, uuidB = "aaaaaaaa-0000-0000-0000-000000000001", "bbbbbbbb-0000-0000-0000-000000000002"
	told := func(executed string) string {
		set, err := gtid.Parse(executed)
		if err != nil {
			t.Fatal(err)
		}
		material, _ := shape(protocol.Report{MySQL: &protocol.MySQL{ServerUUID: uuidB, ReadOnly: true, SuperReadOnly: true, Executed: set}})
		return string(material)
	}
	if told(uuidA+":1-10") != told(uuidA+":1-11") {
		t.Error("so is each transaction of the primary")
	}
	if told(uuidA+":1-10") == told(uuidA+":1-10,"+uuidB+":1") {
		t.Error("it is not")
	}
}

// A replica that has lost its source keeps trying to reconnect.
func TestReconnectAttemptTriggersNoReport(t *testing.T) {
	trying := func(attempt string) *protocol.MySQL {
		return &protocol.MySQL{Replication: &protocol.Replication{IORunning: true, IOErrno: 2003, IOError: "This was attempt " + attempt + "/100000000. Message: Can't connect"}}
	}
	if !sameShape(trying("7"), trying("8")) {
		t.Error("it wakes the role loop")
	}
	_, before := shape(protocol.Report{MySQL: trying("7")})
	if _, after := shape(protocol.Report{MySQL: trying("8")}); string(before) != string(after) {
		t.Error("it is reported before the next heartbeat")
	}
}

func TestLagChangeTriggersNoReport(t *testing.T) {
	r := protocol.Report{Heartbeat: &protocol.Heartbeat{LagMillis: new(int64(5)), WaitingMillis: 7}}
	material, content := shape(r)
	r.Heartbeat = &protocol.Heartbeat{LagMillis: new(int64(5000)), WaitingMillis: 9}
	if m, c := shape(r); string(m) != string(material) || string(c) != string(content) {
		t.Error("a report with another lag is sent at once")
	}
	r.Heartbeat.StampError = "no space left"
	if m, _ := shape(r); string(m) == string(material) {
		t.Error("a failed heartbeat write is not reported at once")
	}
}

func TestSilenceOfThePrimaryIsReportedOnlyAtThresholds(t *testing.T) {
	silent := func(millis int64) string {
		r := protocol.Report{PrimaryContact: &protocol.PrimaryContact{Instance: "demo-1", SilentMillis: millis, TimedOut: millis >= 2000}}
		material, content := shape(r)
		return string(material) + string(content)
	}
	if silent(0) == silent(1000) || silent(1800) == silent(2000) || silent(2000) == silent(0) {
		t.Error("a crossed threshold is not a change")
	}
	if silent(1000) != silent(1800) || silent(2000) != silent(9000) {
		t.Error("a growing silence is a change")
	}
}
