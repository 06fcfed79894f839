package sim

// AdmitOutsider attaches an external replica. It is not in Kinds, because that would change every random schedule.
const AdmitOutsider FaultKind = "a server that is no instance replicates and acknowledges"

// attachExternal attaches an external replica to an instance, for as long as that instance's server runs.
func (w *World) attachExternal(n int) func() {
	s := w.inst[n].srv
	turn := func(on bool) {
		s.external = on
		s.pod.mgr.noticed()
	}
	turn(true)
	return func() { turn(false) }
}

// acknowledgedOutside sends the log to the external replica, which is never slow.
func (s *server) acknowledgedOutside() {
	if !s.external {
		return
	}
	end := len(s.log)
	s.w.after(s.p, s.w.hop(), func() {
		if s.external {
			s.outside = max(s.outside, end)
			s.commit()
		}
	})
}

// externalReplicas returns the external replicas that the manager reports.
func (s *server) externalReplicas() []string {
	if !s.external {
		return nil
	}
	return []string{"dr@outside"}
}

// answer returns the handler for a completed commit, depending on whether it needed an external replica's
// acknowledgement.
func (s *server) answer(at int) func(*server, txn) {
	if s.outside > at && s.acks(at) == s.waitFor {
		return s.w.answeredOutside
	}
	return s.w.acknowledged
}

// answeredOutside handles a commit that returned success although too few of the Cluster's replicas have it.
//
// I2: it counts as acknowledged once the status records that external replicas acknowledge, because elections rely on
// that record.
func (w *World) answeredOutside(s *server, id txn) {
	w.led.waive(externalAcker, id)
	w.answeredUnheld(s, id)
	if st := &w.api.cluster.c.Status; lapsed(st) && st.SemiSync.Lapse.Outsiders && st.CurrentPrimary == name(s.n) {
		w.led.acked.add(id)
	}
}
