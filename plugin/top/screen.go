package top

import "slices"

// pages are the overview and then each list alone.
var pages = []string{"all", "locks", "sessions", "statements"}

// Screen is a terminal and what the user has chosen to see on it.
type Screen struct {
	// Width is 0 for unlimited, which only Text supports.
	Width, Height int
	Color, ASCII  bool
	// Flags are the kubectl flags for suggested commands, quoted for a shell.
	Flags string

	page, cursor int
	// only is the instance that the lists are limited to.
	only   string
	paused *Report
	// details do not follow later reports, so that the command in them can be copied.
	details []string
}

// Press returns the screen after a key, named as in Bubble Tea.
func (s Screen) Press(key string, r Report) Screen {
	if s.details != nil {
		s.details = nil
		return s
	}
	switch key {
	case "1", "2", "3", "4":
		s.page, s.cursor = int(key[0]-'1'), 0
	case "tab":
		s.page, s.cursor = (s.page+1)%len(pages), 0
	case "esc":
		s.page, s.cursor, s.only = 0, 0, ""
	case "i":
		next := 1 + slices.IndexFunc(r.Instances, func(i Instance) bool { return i.Name == s.only })
		if s.only, s.cursor = "", 0; next < len(r.Instances) {
			s.only = r.Instances[next].Name
		}
	case "p", "space":
		if s.paused == nil {
			s.paused = &r
		} else {
			s.paused = nil
		}
	default:
		return s.navigate(key, s.layout(r).selectable)
	}
	return s
}

func (s Screen) navigate(key string, items []item) Screen {
	if len(items) == 0 {
		return s
	}
	last := len(items) - 1
	moves := map[string]int{"up": -1, "k": -1, "down": 1, "j": 1, "pgup": -s.Height / 2, "pgdown": s.Height / 2, "home": -last, "end": last}
	s.cursor = max(0, min(min(s.cursor, last)+moves[key], last))
	if key == "enter" {
		s.details = items[s.cursor].details
	}
	return s
}
