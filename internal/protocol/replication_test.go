package protocol

import "testing"

// Otherwise every attempt would rewrite a status that shows the message.
func TestConnectionErrorOmitsAttemptCount(t *testing.T) {
	for name, tc := range map[string]struct {
		r    *Replication
		want string
	}{
		"nothing is configured":              {nil, ""},
		"it tries":                           {&Replication{IORunning: true, IOErrno: 2003, IOError: "Error connecting to source 'r@c1-1:3306'. This was attempt 7/100000000, with a delay of 1 seconds between attempts. Message: Can't connect"}, "Can't connect"},
		"it retries, with the older message": {&Replication{IORunning: true, IOErrno: 1045, IOError: "error connecting to source 'r@c1-1:3306' - retry-time: 1 retries: 7 message: Access denied"}, "Access denied"},
		"it tries for another reason":        {&Replication{IORunning: true, IOErrno: 13120, IOError: "Source command COM_REGISTER_REPLICA failed"}, "Source command COM_REGISTER_REPLICA failed"},
		"it has only begun":                  {&Replication{IORunning: true}, ""},
		"it is connected":                    {&Replication{IORunning: true, Connected: true, IOErrno: 2003, IOError: "Can't connect"}, ""},
		"it has given up":                    {&Replication{IOErrno: 13114, IOError: "fatal"}, ""},
	} {
		if got := tc.r.Unconnected(); got != tc.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestPurgedSourceIsDistinguishedFromOtherFaults(t *testing.T) {
	// The messages of MySQL 9.7 and 8.0.
	const (
		now    = "Got fatal error 1236 from source when reading data from binary log: 'Cannot replicate because the source purged required binary logs. Replicate the missing transactions from elsewhere, or provision a new replica from backup.'"
		before = "Got fatal error 1236 from master when reading data from binary log: 'The slave is connecting using CHANGE MASTER TO MASTER_AUTO_POSITION = 1, but the master has purged binary logs containing GTIDs that the slave requires.'"
	)
	for name, tc := range map[string]struct {
		r    *Replication
		want bool
	}{
		"nothing is configured":          {nil, false},
		"it works":                       {&Replication{IORunning: true, Connected: true}, false},
		"purged":                         {&Replication{IOErrno: 13114, IOError: now}, true},
		"purged, with the older message": {&Replication{IOErrno: 1236, IOError: before}, true},
		"it is tried again":              {&Replication{IORunning: true, IOErrno: 13114, IOError: now}, false},
		"the replica has more":           {&Replication{IOErrno: 13114, IOError: "Got fatal error 1236 from source when reading data from binary log: 'Replica has more GTIDs than the source has'"}, false},
		"the source is unreachable":      {&Replication{IOErrno: 2003, IOError: "Can't connect to server, whose logs are purged"}, false},
	} {
		if got := tc.r.SourcePurged(); got != tc.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
