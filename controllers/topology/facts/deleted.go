package facts

import (
	"cmp"
	"time"

	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

const (
	// tokenLifetime is the time within which the kubelet replaces a Pod's token.
	tokenLifetime = time.Hour
	// watchLifetime is how long a manager's watch can outlast its token.
	watchLifetime = 6 * time.Minute
	// creationSkew allows for the clocks of two API servers.
	creationSkew = 2 * time.Second
)

// deletions records what the deletion of an instance's objects means for it.
func (f *Facts) deletions(i *snapshot.Instance) {
	if i.Pod == nil {
		for _, v := range i.Volumes {
			i.HeldBack = cmp.Or(i.HeldBack, objects.HoldingFinalizers("PVC", f.claims[v.Name]))
		}
	} else if i.Pod.TokenInvalid = f.tokenInvalid(i.Name); !i.Pod.Running {
		i.HeldBack = objects.HoldingFinalizers("Pod", f.pods[i.Name])
	}
	if account := f.ServiceAccounts[i.Name]; account != nil {
		// A new Pod would get no valid token either.
		held := objects.HoldingFinalizers("ServiceAccount", account)
		i.HeldBack, i.ReplacementRefused = cmp.Or(held, i.HeldBack), cmp.Or(held, i.ReplacementRefused)
	}
}

// tokenInvalid reports whether a Pod's token names a deleted ServiceAccount. No Pod is admitted without its
// ServiceAccount, so one that is newer than the Pod was recreated.
func (f *Facts) tokenInvalid(instance string) bool {
	pod, account := f.pods[instance], f.ServiceAccounts[instance]
	if pod == nil || account == nil {
		return false
	}
	if account.DeletionTimestamp != nil {
		return true
	}
	age, sight := f.Now.Sub(account.CreationTimestamp.Time), f.Sights[instance]
	if account.CreationTimestamp.Sub(pod.CreationTimestamp.Time) <= creationSkew || age > tokenLifetime {
		return false
	}
	if sight.Report == nil || sight.Report.Role.IntentAgeMillis < 0 {
		return true
	}
	lastRead := sight.Age + time.Duration(sight.Report.Role.IntentAgeMillis)*time.Millisecond
	return age-lastRead < watchLifetime
}
