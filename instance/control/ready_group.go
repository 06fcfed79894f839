package control

import (
	"time"

	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/protocol"
)

// MemberReady returns why a member of a replication group is not ready, or "" if it is ONLINE, reaches a majority and
// admits clients. It does not depend on the role, so a change of primary leaves every member ready.
func MemberReady(r protocol.Report, now time.Time) string {
	if why := unresponsive(r, now); why != "" {
		return why
	}
	if why := member.Ready(r); why != "" {
		return why + ": " + r.Role.Doing
	}
	return admits(r)
}
