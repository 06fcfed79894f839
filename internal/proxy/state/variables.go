package state

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"unique"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// All variables are copied, and not only those that differ from the global value. A session may have set one to what
// was the default, and the next server may have another default.
const showVariables = "SHOW SESSION VARIABLES"

// shownLength is where MySQL's SHOW truncates a value.
const shownLength = 1024

type variable struct{ name, value string }

// uncopied variables are restored separately, change by themselves, or belong to the server.
var uncopied = []string{
	"autocommit", "last_insert_id", "identity", "insert_id", "timestamp",
	"rand_seed1", "rand_seed2", "pseudo_thread_id", "statement_id", "error_count", "warning_count", "in_transaction",
	"server_id", "gtid_domain_id", "gtid_seq_no", "last_gtid", "gtid_executed",
}

func intern(values map[string]string) []unique.Handle[variable] {
	for _, name := range uncopied {
		delete(values, name)
	}
	list := make([]unique.Handle[variable], 0, len(values))
	for name, value := range values {
		list = append(list, unique.Make(variable{name, value}))
	}
	return list
}

// Restorer restores sessions. It remembers which variables no session can set, since SHOW lists those too.
type Restorer struct {
	mu     sync.Mutex
	global map[string]bool
}

// copyVariables sets the variables that differ, until none does: setting one can change another.
func (r *Restorer) copyVariables(c *wire.Conn, s *State) error {
	const maxPasses = 3
	skipped := map[string]bool{}
	for pass := 1; ; pass++ {
		current, err := show(c, showVariables)
		if err != nil {
			return err
		}
		otherVersion := current["version"] != s.version
		wanted, changed := r.differences(s, current), false
		for _, name := range slices.Sorted(maps.Keys(wanted)) {
			if skipped[name] {
				continue
			}
			if pass == maxPasses {
				return closing.Because(closing.Setting, "the new primary does not keep the session's value of %s", name)
			}
			set, err := r.set(c, name, wanted[name], otherVersion)
			if err != nil {
				return err
			}
			// Another version may show the same value differently, for example with new optimizer switches.
			skipped[name], changed = !set || otherVersion, changed || set
		}
		if !changed {
			return nil
		}
	}
}

func (r *Restorer) differences(s *State, current map[string]string) map[string]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	wanted := map[string]string{}
	for _, handle := range s.variables {
		v := handle.Value()
		if now, exists := current[v.name]; exists && now != v.value && !r.global[v.name] {
			wanted[v.name] = v.value
		}
	}
	if switches, differs := wanted[optimizerSwitch]; differs {
		wanted[optimizerSwitch] = knownSwitches(switches, current[optimizerSwitch])
	}
	return wanted
}

const optimizerSwitch = "optimizer_switch"

// knownSwitches leaves out the switches that the new server's version no longer has.
func knownSwitches(wanted, current string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(wanted, ","), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return !strings.Contains(","+current, ","+name+"=")
	}), ",")
}

// set reports false for a variable that the session cannot have set itself, or that has another type in this version.
// It then follows the new server.
func (r *Restorer) set(c *wire.Conn, name, value string, otherVersion bool) (bool, error) {
	_, err := c.Query("SET " + assignment(name, wire.Value{Text: value}))
	if wire.CodeOf(err) != 0 && value == "" { // which is also how SHOW prints NULL
		_, err = c.Query("SET " + assignment(name, wire.Value{Null: true}))
	}
	switch code := wire.CodeOf(err); {
	case err == nil && len(value) == shownLength:
		return false, closing.Because(closing.Setting, "the value of %s is too long to read", name)
	case code == 0:
		return true, err
	case code == wire.CodeGlobalVariable, code == wire.CodeReadOnlyVariable, code == wire.CodeReadOnlyInSession:
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.global == nil {
			r.global = map[string]bool{}
		}
		r.global[name] = true
		return false, nil
	case code == wire.CodeWrongVariableType && otherVersion:
		return false, nil
	case code == wire.CodePrivilegeNeeded && name != "sql_log_bin": // which only a session or its routine changes
		return false, nil
	}
	return false, closing.Because(closing.Setting, "setting %s on the new primary: %v", name, err)
}
