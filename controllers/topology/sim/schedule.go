package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A schedule has the same format as the beginning of its story:
//
//	3 instances, semi-sync 1, seed 7
//	  2.000s c1-1: mysqld is killed, for 0s
//	  2.500s c1-2: two instances do not reach each other (c1-3), for 12.5s
//
// With "seeds 0 to 39", it stands for 40 plans that differ in their timing. A line that begins with # is a comment.
// Nothing is read after storyBegins, so a story is also a valid schedule.
const storyBegins = "what happens:"

func (c Config) String() string {
	text := fmt.Sprintf("%d instances, semi-sync %d", c.Instances, c.SemiSync)
	for _, option := range c.durabilityOptions() {
		if *option.set {
			text += ", " + option.text
		}
	}
	if c.AckTimeout > 0 {
		text += fmt.Sprintf(", acknowledgements within %d s", c.AckTimeout)
	}
	if c.Rewind {
		text += ", rewind"
	}
	if c.Kept {
		text += ", lease not renewed"
	}
	if c.Archiving {
		text += ", archiving"
	}
	if c.Rollouts {
		text += ", rollouts"
	}
	if c.RestartPrimary {
		text += ", primary restarted in place"
	}
	if c.Drift > 0 {
		text += fmt.Sprintf(", clocks off by %d ppm", c.Drift)
	}
	if c.FailoverDelay > 0 {
		text += fmt.Sprintf(", failover delay %d s", c.FailoverDelay)
	}
	if c.SwitchoverDelay > 0 {
		text += fmt.Sprintf(", switchovers within %d s", c.SwitchoverDelay)
	}
	if c.Brake > 0 {
		text += fmt.Sprintf(", failovers %d s apart", c.Brake)
	}
	if c.ReinitAfter > 0 {
		text += fmt.Sprintf(", re-clones after %d s", c.ReinitAfter)
	}
	if c.Choice > 0 {
		text += fmt.Sprintf(", primary rather c1-%d", c.Choice)
	}
	return text + c.topology()
}

// option is a setting without a value, and its text in a schedule.
type option struct {
	text string
	set  *bool
}

// durabilityOptions returns the options that follow the number of acknowledgements, in their order.
func (c *Config) durabilityOptions() []option {
	return []option{
		{"MariaDB", &c.MariaDB}, {"profile production", &c.Profile}, {"semi-sync by default", &c.Implied},
		{"durability preferred", &c.Preferred},
		{"background flush", &c.Background}, {"fencing by acknowledgements", &c.Revoking}, {"not waiting yet", &c.Unwaited},
		{"only readers when cut off", &c.Readers},
	}
}

// topology is the end of String.
func (c Config) topology() string {
	text := ""
	if c.RestartAll {
		text += ", all restarted together"
	}
	if c.Moves {
		text += ", moves"
	}
	if c.NoSpareNode {
		text += ", no spare node"
	}
	if c.NeverPromote > 0 {
		text += fmt.Sprintf(", never promote c1-%d", c.NeverPromote)
	}
	if c.LosesUnder > 0 {
		text += fmt.Sprintf(", loses under %d transactions", c.LosesUnder)
	}
	if c.MaxLag > 0 {
		text += fmt.Sprintf(", lag within %d s", c.MaxLag)
	}
	if c.Surges {
		text += ", surges"
	}
	if c.Source != NoSource {
		text += ", follows " + string(c.Source)
	}
	return text
}

func (p Plan) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s, seed %d\n", p.Config, p.Seed)
	for _, f := range p.Faults {
		fmt.Fprintf(&text, "  %s\n", f)
	}
	return text.String()
}

// written truncates a fault's times to the precision of the schedule format.
func (f Fault) written() Fault {
	f.At = f.At.Truncate(time.Millisecond)
	if f.For != ForGood {
		f.For = f.For.Truncate(time.Millisecond)
	}
	return f
}

// Read parses a schedule, and returns one plan for each of its seeds.
func Read(text string) ([]Plan, error) {
	var p Plan
	var from, to uint64
	for number, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == storyBegins {
			break
		}
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		var err error
		if p.Config.Instances == 0 {
			p.Config, from, to, err = readHead(line)
		} else {
			var f Fault
			f, err = readFault(line, p.instances())
			p.Faults = append(p.Faults, f)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number+1, err)
		}
	}
	if p.Config.Instances == 0 {
		return nil, errors.New("there is no schedule")
	}
	var all []Plan
	for p.Seed = from; p.Seed <= to; p.Seed++ {
		all = append(all, p)
	}
	return all, nil
}

func readHead(line string) (c Config, from, to uint64, err error) {
	last := strings.LastIndex(line, ", seed")
	if last < 0 {
		return c, 0, 0, fmt.Errorf("%q does not end with a seed", line)
	}
	config, seeds := line[:last], line[last+2:]
	if n, _ := fmt.Sscanf(seeds, "seeds %d to %d", &from, &to); n != 2 {
		if _, err := fmt.Sscanf(seeds, "seed %d", &from); err != nil {
			return c, 0, 0, fmt.Errorf("reading %q: %w", seeds, err)
		}
		to = from
	}
	c.Surges = strings.Contains(config, ", surges")
	c.RestartAll = strings.Contains(config, ", all restarted together")
	c.Moves, c.NoSpareNode = strings.Contains(config, ", moves"), strings.Contains(config, ", no spare node")
	for part := range strings.SplitSeq(config, ", ") {
		for _, option := range c.durabilityOptions() {
			*option.set = *option.set || part == option.text
		}
		c.Archiving = c.Archiving || part == "archiving"
		c.Rewind = c.Rewind || part == "rewind"
		c.Kept = c.Kept || part == "lease not renewed"
		c.Rollouts = c.Rollouts || part == "rollouts"
		c.RestartPrimary = c.RestartPrimary || part == "primary restarted in place"
		if source, ok := strings.CutPrefix(part, "follows "); ok && slices.Contains([]SourceKind{ExternalServer, PeerCluster}, SourceKind(source)) {
			c.Source = SourceKind(source)
		}
		for format, value := range map[string]any{
			"%d instances": &c.Instances, "semi-sync %d": &c.SemiSync, "acknowledgements within %d s": &c.AckTimeout, "clocks off by %d ppm": &c.Drift, "failover delay %d s": &c.FailoverDelay,
			"switchovers within %d s": &c.SwitchoverDelay, "failovers %d s apart": &c.Brake, "primary rather c1-%d": &c.Choice,
			"re-clones after %d s": &c.ReinitAfter, "never promote c1-%d": &c.NeverPromote,
			"loses under %d transactions": &c.LosesUnder, "lag within %d s": &c.MaxLag,
		} {
			_, _ = fmt.Sscanf(part, format, value)
		}
	}
	if c.String() != config {
		return c, 0, 0, fmt.Errorf("%q is understood as %q", config, c)
	}
	if c.Instances < 1 || c.Instances > MaxInstances || to < from {
		return c, 0, 0, fmt.Errorf("%q: there are 1 to %d instances, and at least one seed", line, MaxInstances)
	}
	return c, from, to, nil
}

func readFault(line string, instances int) (f Fault, err error) {
	at, rest, _ := strings.Cut(line, " ")
	who, rest, _ := strings.Cut(rest, ": ")
	what, length, _ := strings.Cut(rest, ", for ")
	what, peersToAsk, two := strings.Cut(strings.TrimSuffix(what, ")"), " (")
	who, f.Peer = strings.CutPrefix(who, peerPrefix)
	f.Kind, f.A, f.For = FaultKind(what), ordinal(who), ForGood
	if two {
		f.B = ordinal(peersToAsk)
	}
	if f.At, err = time.ParseDuration(at); err != nil {
		return f, fmt.Errorf("reading when: %w", err)
	}
	if length != "good" {
		if f.For, err = time.ParseDuration(length); err != nil {
			return f, fmt.Errorf("reading for how long: %w", err)
		}
	}
	if _, lasting := lastingOf(f.Kind); !lasting && !slices.Contains(slices.Concat(Kinds, RolloutKinds, ReplicaKinds, execKinds, cancelKinds, volumeKinds, heavyKinds, []FaultKind{ListNeverPromote, TearDisk, DamageRelayLog, ChangeFlush, LosePower, DamageFiles, runShutdown, delayPause}), f.Kind) {
		return f, fmt.Errorf("there is no fault %q", what)
	}
	if min(f.A, f.B) < 0 || max(f.A, f.B) >= instances || two != f.Kind.ofTwo() {
		return f, fmt.Errorf("%q does not say which of the %d instances it is about", line, instances)
	}
	return f, nil
}
