package schedule

import (
	"errors"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // The operator's image has no zoneinfo.

	"github.com/robfig/cron/v3"
)

// Schedule is a parsed cron expression in a time zone. The zero value never runs.
type Schedule struct{ spec *cron.SpecSchedule }

const (
	fieldCount = 6
	fieldNames = "second minute hour day-of-month month day-of-week"
	example    = `"0 0 3 * * *" is 03:00 every day`
)

var (
	parser = cron.NewParser(cron.Second | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow)
	// descriptors are refused like every other "@" form; the error shows the equivalent.
	descriptors = map[string]string{
		"@hourly": "0 0 * * * *", "@daily": "0 0 0 * * *", "@midnight": "0 0 0 * * *", "@weekly": "0 0 0 * * 0",
		"@monthly": "0 0 0 1 * *", "@yearly": "0 0 0 1 1 *", "@annually": "0 0 0 1 1 *",
	}
)

// Location returns the named IANA time zone; UTC for the empty name.
func Location(timeZone string) (*time.Location, error) {
	location, err := time.LoadLocation(timeZone)
	if err != nil || timeZone == "Local" {
		return nil, fmt.Errorf("unknown time zone %q: use an IANA name such as Europe/Berlin, or omit it for UTC", timeZone)
	}
	return location, nil
}

// Parse parses a six-field cron expression in timeZone, which is UTC if empty. Errors include the remedy.
func Parse(expression, timeZone string) (Schedule, error) {
	location, err := Location(timeZone)
	if err != nil {
		return Schedule{}, err
	}
	fields := strings.Fields(expression)
	if err := checkShape(fields); err != nil {
		return Schedule{}, err
	}
	fields[fieldCount-1] = sundayAsZero(fields[fieldCount-1])
	parsed, err := parser.Parse(strings.Join(fields, " "))
	spec, ok := parsed.(*cron.SpecSchedule)
	if err != nil || !ok {
		return Schedule{}, fmt.Errorf("invalid cron expression: %w; the fields are %s", err, fieldNames)
	}
	// Every date of the calendar occurs within the five years that the library searches.
	spec.Location = time.UTC
	if spec.Next(time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)).IsZero() {
		return Schedule{}, errors.New("the schedule never runs: no month in it has that day; choose a date that exists")
	}
	spec.Location = location
	return Schedule{spec}, nil
}

func checkShape(fields []string) error {
	switch {
	case len(fields) == 0:
		return fmt.Errorf("the schedule is empty: give six fields (%s); %s", fieldNames, example)
	case strings.HasPrefix(fields[0], "TZ="), strings.HasPrefix(fields[0], "CRON_TZ="):
		return errors.New("a time zone prefix is not supported: remove it; a ScheduledBackup has spec.timeZone")
	case descriptors[fields[0]] != "":
		return fmt.Errorf("%s is not supported: write %q", fields[0], descriptors[fields[0]])
	case strings.HasPrefix(fields[0], "@"):
		return fmt.Errorf(`%s is not supported: give six fields, such as "0 0 */6 * * *" for every six hours`, fields[0])
	case len(fields) == fieldCount-1:
		return fmt.Errorf("found five fields, but the schedule has six, seconds first: write %q", "0 "+strings.Join(fields, " "))
	case len(fields) != fieldCount:
		return fmt.Errorf("found %d fields: give six (%s); %s", len(fields), fieldNames, example)
	}
	for _, field := range fields {
		// The library takes "," as an empty set, and would search five years for it second by second.
		if strings.Trim(field, ",") == "" {
			return fmt.Errorf("the field %q names no value: give a number, a range or *", field)
		}
	}
	return nil
}

// Next is the first slot later than after, in after's time zone. A local time that daylight saving skips has no slot
// on that day; one that it repeats has two. Next is zero only if the time zone skips every slot of the coming years.
func (s Schedule) Next(after time.Time) time.Time {
	if s.spec == nil {
		return time.Time{}
	}
	if next := s.spec.Next(after); !next.IsZero() {
		return next
	}
	// 29 February can be eight years away, and the library searches five.
	return s.spec.Next(after.AddDate(4, 0, 0))
}
