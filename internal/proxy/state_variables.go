package proxy

import (
	"maps"
	"slices"
	"strings"
	"unique"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

type variable struct {
	name  string
	value wire.Value
}

func intern(values map[string]wire.Value) []unique.Handle[variable] {
	list := make([]unique.Handle[variable], 0, len(values))
	for name, value := range values {
		list = append(list, unique.Make(variable{name, value}))
	}
	return list
}

// copyVariables sets the variables that differ, until none does: setting one can change another.
//
// It does not skip those that had the global value. A session may have set one to what was the default, and the next
// server may have another default.
func (s *sessionState) copyVariables(c *wire.Conn) error {
	const maxPasses = 3
	skipped := map[string]bool{}
	for pass := 1; ; pass++ {
		current, version, err := s.catalog.read(c)
		if err != nil {
			return err
		}
		wanted, changed, otherVersion := s.differences(current), false, version != s.version
		for _, name := range slices.Sorted(maps.Keys(wanted)) {
			if skipped[name] {
				continue
			}
			if pass == maxPasses {
				return closing.Because(closing.Setting, "the new primary does not keep the session's value of %s", name)
			}
			set, err := setVariable(c, name, wanted[name], otherVersion)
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

func (s *sessionState) differences(current map[string]wire.Value) map[string]wire.Value {
	wanted := map[string]wire.Value{}
	for _, handle := range s.variables {
		v := handle.Value()
		if now, exists := current[v.name]; exists && now != v.value {
			wanted[v.name] = v.value
		}
	}
	if switches, differs := wanted[optimizerSwitch]; differs {
		wanted[optimizerSwitch] = wire.Value{Text: knownSwitches(switches.Text, current[optimizerSwitch].Text)}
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

// setVariable reports false for a variable that the session cannot have set itself, or that has another type in this
// version. It then follows the new server.
func setVariable(c *wire.Conn, name string, value wire.Value, otherVersion bool) (bool, error) {
	_, err := c.Query("SET " + assignment(name, value))
	switch code := wire.CodeOf(err); {
	case code == 0:
		return true, err
	case code == errno.GlobalVariable, code == errno.WrongVariableScope, code == errno.ReadOnlyInSession,
		code == errno.WrongVariableType && otherVersion,
		code == errno.PrivilegeNeeded && name != "sql_log_bin": // which only a session or its routine changes
		return false, nil
	}
	return false, closing.Because(closing.Setting, "setting %s on the new primary: %v", name, err)
}
