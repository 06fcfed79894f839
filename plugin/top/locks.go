package top

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/activity"
)

const (
	maxIndent = 4
	maxTrees  = 20

	probableAdvice = "? marks a probable blocker: check it before you kill it (docs/topics/top.md)"
	commitAdvice   = "Do not kill a session that commits: check semi-sync with kubectl cnmsql status"
	preparedAdvice = "A prepared XA transaction keeps its row locks until XA COMMIT or XA ROLLBACK"
	unknownAdvice  = "Look for an idle LOCK TABLES session, or run XA RECOVER (docs/topics/top.md)"
)

// graph is an instance's waits by their blocker.
type graph struct {
	instance Instance
	sessions map[int64]activity.Session
	blocked  map[int64][]activity.Wait
}

// tree is a blocker and all who wait for it, directly or not, in depth-first order.
type tree struct {
	graph
	root    int64
	waiters []waiter
}

type waiter struct {
	activity.Wait
	depth int
}

func treesOf(i Instance) (trees []tree) {
	g := graph{i, map[int64]activity.Session{}, map[int64][]activity.Wait{}}
	for _, s := range i.Sessions {
		g.sessions[s.ID] = s
	}
	waits, shown := map[int64]bool{}, map[int64]bool{}
	for _, w := range slices.SortedStableFunc(slices.Values(i.Waits), func(a, b activity.Wait) int {
		return cmp.Compare(g.sessions[b.Waiter].Seconds, g.sessions[a.Waiter].Seconds)
	}) {
		g.blocked[w.Blocker], waits[w.Waiter] = append(g.blocked[w.Blocker], w), true
	}
	// The second pass finds deadlocks, in which every blocker waits.
	for _, waiting := range []bool{false, true} {
		for _, id := range slices.Sorted(maps.Keys(g.blocked)) {
			if waits[id] == waiting && !shown[id] {
				seen := map[int64]bool{id: true}
				trees = append(trees, tree{g, id, g.behind(id, 0, seen)})
				maps.Copy(shown, seen)
			}
		}
	}
	return trees
}

func (g graph) behind(id int64, depth int, seen map[int64]bool) (waiters []waiter) {
	for _, w := range g.blocked[id] {
		if !seen[w.Waiter] {
			seen[w.Waiter] = true
			waiters = append(append(waiters, waiter{w, depth}), g.behind(w.Waiter, depth+1, seen)...)
		}
	}
	return waiters
}

func (t tree) probable() bool {
	return !slices.ContainsFunc(t.blocked[t.root], func(w activity.Wait) bool { return !w.Probable })
}

// locks lists the blocker with the most waiters first.
func (r Report) locks(flags string) list {
	l := list{title: "Lock waits", head: []string{"ON", "ID", "USER", "TIME", "LOCK", "STATEMENT"}}
	var trees []tree
	for _, i := range r.Instances {
		trees = append(trees, treesOf(i)...)
	}
	slices.SortStableFunc(trees, func(a, b tree) int {
		return cmp.Or(cmp.Compare(len(b.waiters), len(a.waiters)), cmp.Compare(b.sessions[b.root].Age(), a.sessions[a.root].Age()))
	})
	for _, t := range trees[:min(len(trees), maxTrees)] {
		root, hint := r.blocker(flags, t)
		l.items, l.hint = append(l.items, root), cmp.Or(l.hint, hint)
		for _, w := range t.waiters {
			if s, read := t.sessions[w.Waiter]; read {
				id, lock := fmt.Sprintf("%s└ %d", strings.Repeat(" ", min(w.depth, maxIndent)), s.ID), strings.TrimSpace(string(w.Lock)+" "+w.Object)
				if w.Probable && w.depth > 0 {
					lock += "?" // the root's ID has the mark otherwise
				}
				l.items = append(l.items, item{
					cells: []string{r.number(t.instance), id, user(s), age(s.Seconds), lock, doing(s)}, details: r.sessionDetails(flags, t.instance, s),
				})
			}
		}
	}
	return l
}

// blocker returns a tree's first row, and what to do about it.
func (r Report) blocker(flags string, t tree) (row item, hint string) {
	on, id, blocks := r.number(t.instance), strconv.FormatInt(t.root, 10), fmt.Sprintf("blocks %d", len(t.waiters))
	s, read := t.sessions[t.root]
	details := r.sessionDetails(flags, t.instance, s)
	switch {
	case t.root == 0 && !slices.ContainsFunc(t.blocked[0], func(w activity.Wait) bool { return w.Lock != activity.RowLock }):
		return item{cells: []string{on, "?", unknown, unknown, blocks, "no session: run XA RECOVER"}, details: []string{preparedAdvice}}, preparedAdvice
	case t.root == 0:
		return item{cells: []string{on, "?", unknown, unknown, blocks, "the server names no session"}, details: []string{unknownAdvice}}, unknownAdvice
	case !read:
		return item{cells: []string{on, id, unknown, unknown, blocks, unknown}}, ""
	case s.Committing:
		hint = commitAdvice
	case t.probable():
		id, hint, details = id+"?", probableAdvice, slices.Insert(details, 1, probableAdvice)
	case s.Kind == activity.Client:
		hint = "To kill the blocker: " + r.killCommand(flags, t.instance, s.ID)
	}
	return item{cells: []string{on, id, user(s), age(s.Age()), blocks, doing(s)}, details: details}, hint
}
