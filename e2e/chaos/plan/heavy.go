package plan

// ForHeavyWork are the kinds for a run with heavy work: those that stop or move the primary, and those that interfere
// with its return.
func ForHeavyWork() []Kind {
	return []Kind{
		KillServer, KillRepeatedly, KillContainer, KillTogether, DeletePod, DeletePodNow, KillNode,
		CutAll, CutPeers, CutAPI, HangManager, KillOperator, Switchover,
	}
}

// Crashes returns the faults that a run with heavy work begins with. They are the same for every seed.
func Crashes() []Fault {
	return []Fault{
		{Kind: KillServer, Target: Primary},
		{Kind: KillRepeatedly, Target: Primary, Seed: 1},
		{Kind: KillContainer, Target: Primary},
		{Kind: KillRepeatedly, Target: Primary, Seed: 2},
		{Kind: DeletePod, Target: Primary},
		{Kind: KillRepeatedly, Target: Primary, Seed: 3},
	}
}
