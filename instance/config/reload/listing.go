package reload

import (
	"errors"
	"regexp"
	"strings"
)

// noValue is how a listing shows a string option that is not set.
const noValue = "(No default value)"

// Listing is how mysqld understands an option file. Names are in underscores.
type Listing struct {
	// Options are all options that the server knows, including those without a value, such as ansi.
	Options map[string]bool
	// Values are the values after reading the file, with booleans as TRUE and FALSE. If a name is listed with different
	// values, they are joined by line breaks.
	Values map[string]string
}

var (
	optionLine = regexp.MustCompile(`^  (?:-., )?--([a-z][\w.-]*)`)
	valueLine  = regexp.MustCompile(`^([a-z][\w.-]*)(?: +(.*))?$`)
)

// parseListing reads the output of mysqld --verbose --help.
func parseListing(text string) (Listing, error) {
	l := Listing{Options: map[string]bool{}, Values: map[string]string{}}
	inTable, complete := false, false
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case !inTable:
			inTable = strings.HasPrefix(line, "Variables (--variable-name=value)")
			if m := optionLine.FindStringSubmatch(line); m != nil {
				l.Options[underscores(m[1])] = true
			}
		case strings.HasPrefix(line, "To see what "):
			complete = true
		case !strings.HasPrefix(line, "and boolean options "):
			if m := valueLine.FindStringSubmatch(line); m != nil {
				l.add(underscores(m[1]), m[2])
			}
		}
	}
	if !complete {
		return Listing{}, errors.New("mysqld --verbose --help printed no complete table of options")
	}
	return l, nil
}

func (l Listing) add(name, value string) {
	if earlier, listed := l.Values[name]; listed && earlier != value {
		value = earlier + "\n" + value
	}
	l.Options[name], l.Values[name] = true, value
}

func underscores(name string) string { return strings.ReplaceAll(name, "-", "_") }
