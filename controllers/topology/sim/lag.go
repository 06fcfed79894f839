package sim

// secondsBehind is the server's own lag figure. A slow applier with a backlog shows enough to make a planned switchover
// wait.
func (s *server) secondsBehind() *int64 {
	if s.lateApply > 0 && len(s.relay) > 0 {
		return new(int64(s.lateApply.Seconds()))
	}
	return notBehind
}
