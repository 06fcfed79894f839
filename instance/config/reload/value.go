package reload

import (
	"regexp"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// maxValue is below the 1,024 characters at which the server cuts the values that it shows.
const maxValue = 1000

var (
	integer = regexp.MustCompile(`^-?\d+$`)
	number  = regexp.MustCompile(`^-?\d+(\.\d+)?(e[+-]\d+)?$`)
)

// assignment gives one variable a value.
type assignment struct {
	variable string
	// value is what the server shows afterwards; literal is the SQL for it.
	value, literal string
}

// assign translates a value of a Listing for a variable that has the value running now.
func assign(variable, listed, running string) assignment {
	boolean := running == "ON" || running == "OFF"
	switch {
	case listed == noValue && whenUnset[variable] != "":
		listed = whenUnset[variable]
	case listed == noValue:
		return assignment{variable, "", "DEFAULT"}
	case boolean && listed == "TRUE":
		return assignment{variable, "ON", "ON"}
	case boolean && listed == "FALSE":
		return assignment{variable, "OFF", "OFF"}
	case number.MatchString(listed) && number.MatchString(running):
		return assignment{variable, listed, listed}
	}
	return assignment{variable, listed, flavor.Quote(listed)}
}

// statement sets all variables at once. The server checks every assignment before it makes the first.
func statement(list []assignment) string {
	parts := make([]string, len(list))
	for i, a := range list {
		parts[i] = strings.TrimPrefix(flavor.SetGlobal(a.variable, a.literal), "SET ")
	}
	return "SET " + strings.Join(parts, ", ")
}

// equal compares two values of a variable. Integers are compared as text, since a float64 cannot hold all of them.
func equal(a, b string) bool {
	if a == b || !number.MatchString(a) || !number.MatchString(b) || integer.MatchString(a) && integer.MatchString(b) {
		return a == b
	}
	return float(a) == float(b)
}

// shows reports whether the server shows the value that was assigned. It may change the case of a name.
func (a assignment) shows(value string) bool {
	return equal(a.value, value) || strings.EqualFold(a.value, value)
}

func float(text string) float64 {
	n, _ := strconv.ParseFloat(text, 64) // 0 for text, which has no order
	return n
}

// listedExactly reports whether a listing shows all of a value in an option file. It cannot show control characters or
// leading blanks, and it rounds fractions to six digits.
func listedExactly(written, listed string) bool {
	if strings.Contains(written, ".") && number.MatchString(written) && number.MatchString(listed) {
		return float(written) == float(listed)
	}
	unescaped := strings.NewReplacer(`\\`, "", `\"`, "", `\'`, "").Replace(written)
	return !strings.Contains(unescaped, `\`) && written == strings.TrimSpace(written) && written != noValue
}
