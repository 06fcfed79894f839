package reload

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/text/shortlist"
)

// facts are the inputs of a plan.
type facts struct {
	// before is the running my.cnf, after the wanted one. was and will are their listings.
	before, after string
	was, will     Listing
	// running are the server's global variables.
	running map[string]string
	// roleVariables is flavor.Options.RoleVariables. semiSync reports whether the role logic enforces durability.
	roleVariables []string
	semiSync      bool
	// resize reports whether the Pod is being resized.
	resize bool
	// memoryLimit is in bytes; 0 if there is none.
	memoryLimit uint64
}

// obstacles maps the options that need a restart to the reason.
type obstacles map[string]string

// Reasons for a restart.
const (
	isStatic     = "is read only at startup"
	isManaged    = "is managed by the operator"
	isUncertain  = "cannot be set or verified exactly at run time"
	isAutomatic  = "is chosen by mysqld at startup"
	isNotApplied = "has its full effect only at startup"
)

func (o obstacles) names() []string { return slices.Sorted(maps.Keys(o)) }

// Error names the first few options.
func (o obstacles) Error() string {
	const shown = 5
	var parts []string
	for _, name := range o.names() {
		parts = append(parts, name+" "+o[name])
	}
	return shortlist.Join(parts, shown, "; ", "; %d more options need a restart")
}

// plan is how to get from one my.cnf to another. It can be carried out only if there are no obstacles.
type plan struct {
	facts
	// wanted has every variable that the change affects, even if it has the value already.
	wanted    map[string]assignment
	obstacles obstacles
	// pool is the size to give the buffer pool after the other variables; 0 to leave it alone.
	pool uint64
}

// newPlan is pure.
func newPlan(f facts) plan {
	p := plan{facts: f, wanted: map[string]assignment{}, obstacles: obstacles{}}
	for _, c := range mycnf.Diff(f.before, f.after) {
		p.addChange(c)
	}
	// The listings also differ in derived values and in aliases.
	for name, value := range f.will.Values {
		if was, listed := f.was.Values[name]; (!listed || was != value) && !p.keptInResize(name) {
			p.addOption(name)
		}
	}
	p.pool = p.planPool()
	return p
}

// keptInResize reports whether a static option that the server derives from max_connections may keep its value.
func (p plan) keptInResize(option string) bool {
	return p.resize && slices.Contains(followConnections, option) && float(p.will.Values["max_connections"]) <= connectionsThatFit
}

// addChange handles an option whose lines differ.
func (p plan) addChange(c mycnf.Change) {
	at := slices.IndexFunc(c.Names, func(name string) bool { return p.will.Options[name] })
	switch {
	case c.Managed && !slices.Contains(durability, c.Name()) && !slices.Contains(groupSettings, c.Name()):
		p.obstacles[c.Name()] = isManaged
	case c.Modified:
		p.obstacles[c.Name()] = isStatic
	case at >= 0 && !listedExactly(c.Value, p.will.Values[c.Names[at]]):
		p.obstacles[c.Names[at]] = isUncertain
	case at >= 0:
		p.addOption(c.Names[at])
	case !c.Loose || slices.ContainsFunc(c.Names, p.isVariable):
		// A component's variable, for example: the listing does not show what it would be.
		p.obstacles[c.Name()] = isUncertain
	}
}

func (p plan) isVariable(name string) bool {
	_, exists := p.running[name]
	return exists
}

// addOption gives the variables of an option their listed value.
func (p plan) addOption(option string) {
	if option == poolSize {
		return // see planPool
	}
	value, listed := p.will.Values[option]
	variables := slices.DeleteFunc(append([]string{option}, otherNames[option]...), func(name string) bool { return !p.isVariable(name) })
	if !listed || len(variables) == 0 {
		p.obstacles[option] = isStatic
		return
	}
	for _, variable := range variables {
		if p.enforcedByRole(variable) {
			continue
		}
		a := assign(variable, value, p.running[variable])
		if why := p.obstacle(option, a); why != "" {
			p.obstacles[option] = why
			continue
		}
		p.wanted[variable] = a
	}
}

func (p plan) enforcedByRole(variable string) bool {
	return p.semiSync && (slices.Contains(durability, variable) ||
		variable == syncRelayLog && (p.will.Values[variable] == "1" || !mycnf.Mentions(p.after, variable)))
}

// followsRole reports whether a variable changes with the role or with each transaction.
func (f facts) followsRole(variable string) bool {
	return slices.Contains(f.roleVariables, variable) || matches(replicationState, variable)
}

// obstacle is why an assignment would not have the effect of a restart.
func (p plan) obstacle(option string, a assignment) string {
	running, was := p.running[a.variable], assign(a.variable, p.was.Values[option], p.running[a.variable])
	switch {
	case p.followsRole(a.variable):
		return isManaged
	case matches(automatic, a.variable) && !p.isFixed(option):
		return isAutomatic
	case was.value == a.value && a.shows(running):
		return "" // only the spelling changes
	case matches(restartOnly, a.variable) || matches(volatile, a.variable):
		return isNotApplied
	case max(len(a.value), len(running)) > maxValue || strings.Contains(a.value, "\n"):
		return isUncertain
	}
	return p.dependency(a.variable)
}

// dependency is why another variable keeps this one from changing live.
func (p plan) dependency(variable string) string {
	if other := checkedAgainst[variable]; float(p.running[other]) != 0 {
		return fmt.Sprintf("is checked against %s only at startup", other)
	}
	for _, other := range derived[variable] {
		if p.isVariable(other) && !p.isFixed(other) {
			return fmt.Sprintf("determines %s at startup, unless that is set too", other)
		}
	}
	return ""
}

// isFixed reports whether the new file keeps the server from choosing an option's value.
func (p plan) isFixed(option string) bool {
	value := p.will.Values[option]
	return mycnf.Mentions(p.after, option) && value != "" && (!number.MatchString(value) || float(value) > 0)
}

// assignments are those that change something.
func (p plan) assignments() []assignment { return ordered(p.wanted, p.running) }

// ordered returns the assignments that differ from the running values. An upper limit that rises comes first, and one
// that falls comes last.
func ordered(wanted map[string]assignment, running map[string]string) []assignment {
	var first, middle, last []assignment
	limits := slices.Collect(maps.Values(upperLimits))
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		switch a := wanted[name]; {
		case equal(a.value, running[name]):
		case !slices.Contains(limits, name):
			middle = append(middle, a)
		case float(a.value) > float(running[name]):
			first = append(first, a)
		default:
			last = append(last, a)
		}
	}
	return slices.Concat(first, middle, last)
}

// verify compares the variables after the statement with the plan.
func (p plan) verify(now map[string]string) obstacles {
	found := obstacles{}
	for name, a := range p.wanted {
		if !a.shows(now[name]) {
			found[name] = "was adjusted by mysqld"
		}
	}
	for name := range p.changed(now) {
		if _, planned := p.wanted[name]; !planned {
			found[name] = "changed as a side effect"
		}
	}
	return found
}

// changed returns the assignments that restore the variables which differ from before the statement.
func (p plan) changed(now map[string]string) map[string]assignment {
	restore := map[string]assignment{}
	for name, was := range p.running {
		is, exists := now[name]
		if !exists || is == was || p.followsRole(name) || p.enforcedByRole(name) || matches(volatile, name) {
			continue
		}
		if was == "" && p.was.Values[name] == noValue {
			was = noValue // NULL, which the server shows as empty
		}
		restore[name] = assign(name, was, is)
	}
	return restore
}
