package preflight

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ledger follows the ResourceQuotas of a namespace through replacements. A dry run cannot do that: it counts the new
// object in addition to the one that it replaces.
type ledger struct {
	quotas map[string]*corev1.ResourceQuota
	// denials are what the dry runs showed, by object.
	denials map[client.Object]denial
}

// denial is the quota that rejected a dry run, and what the object would use of it.
type denial struct {
	quota     string
	requested corev1.ResourceList
}

func newLedger(quotas []corev1.ResourceQuota) *ledger {
	l := &ledger{quotas: map[string]*corev1.ResourceQuota{}, denials: map[client.Object]denial{}}
	for i := range quotas {
		l.quotas[quotas[i].Name] = quotas[i].DeepCopy()
	}
	return l
}

var exceeded = regexp.MustCompile(`exceeded quota: (\S+), requested: (\S+), used: (\S+), limited: (\S+)`)

// learn takes the figures from the API server's rejection. Only they include the defaults of a LimitRange and injected
// containers, because a rejected dry run returns no object.
func (l *ledger) learn(o client.Object, rejection string) {
	m := exceeded.FindStringSubmatch(rejection)
	if m == nil {
		return
	}
	l.denials[o] = denial{quota: m[1], requested: parseResources(m[2])}
	if l.quotas[m[1]] == nil {
		// The operator may not list quotas.
		l.quotas[m[1]] = &corev1.ResourceQuota{Status: corev1.ResourceQuotaStatus{Used: parseResources(m[3]), Hard: parseResources(m[4])}}
	}
}

func parseResources(text string) corev1.ResourceList {
	list := corev1.ResourceList{}
	for item := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(item, "=")
		if q, err := resource.ParseQuantity(value); err == nil {
			list[corev1.ResourceName(name)] = q
		}
	}
	return list
}

// replace books a replacement, and returns how it exceeds a quota; empty if it does not.
func (l *ledger) replace(r Replacement) string {
	for _, name := range slices.Sorted(maps.Keys(l.quotas)) {
		q := l.quotas[name]
		free := corev1.ResourceList{}
		for key, hard := range q.Status.Hard {
			free[key] = minus(hard, q.Status.Used[key])
		}
		for _, o := range r.Present {
			if inScope(q, o) {
				for key, amount := range usage(o) {
					free[key] = plus(free[key], amount)
				}
			}
		}
		for _, o := range r.Next {
			if why := l.take(name, free, o); why != "" {
				return why
			}
		}
		q.Status.Used = corev1.ResourceList{}
		for key, hard := range q.Status.Hard {
			q.Status.Used[key] = minus(hard, free[key])
		}
	}
	return ""
}

// take subtracts an object from what is free of a quota, or returns what it lacks.
func (l *ledger) take(quota string, free corev1.ResourceList, o client.Object) string {
	q, denied, needs := l.quotas[quota], l.denials[o], usage(o)
	if denied.quota != quota && !inScope(q, o) {
		return ""
	}
	maps.Copy(needs, denied.requested)
	for _, key := range slices.Sorted(maps.Keys(q.Status.Hard)) {
		need, hard, left := needs[key], q.Status.Hard[key], free[key]
		if need.Sign() > 0 && need.Cmp(left) > 0 {
			if left.Sign() < 0 {
				left = resource.Quantity{}
			}
			field := "spec.resources"
			if _, claim := o.(*corev1.PersistentVolumeClaim); claim {
				field = "the size in spec.storage or spec.binlogStorage"
			}
			return fmt.Sprintf("the new %s would exceed the ResourceQuota %s: it needs %s of %s, and %s of %s would be free; raise that quota, or lower %s",
				describe(o), quota, &need, key, &left, &hard, field)
		}
		free[key] = minus(left, need)
	}
	return ""
}

func plus(a, b resource.Quantity) resource.Quantity {
	sum := a.DeepCopy()
	sum.Add(b)
	return sum
}

func minus(a, b resource.Quantity) resource.Quantity {
	difference := a.DeepCopy()
	difference.Sub(b)
	return difference
}
