package schedule_test

import (
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/api/schedule"
)

func TestNextIsTheFirstLaterSlot(t *testing.T) {
	for _, c := range []struct{ expression, zone, after, want string }{
		{"0 0 3 * * *", "", "2026-03-01T02:59:59Z", "2026-03-01T03:00:00Z"},
		{"0 0 3 * * *", "", "2026-03-01T03:00:00Z", "2026-03-02T03:00:00Z"},
		{"0 0 3 * * *", "", "2026-03-01T03:30:00+01:00", "2026-03-01T04:00:00+01:00"},
		{" */20  * * * * * ", "", "2026-03-01T00:00:20.5Z", "2026-03-01T00:00:40Z"},
		{"0 0 1 * * SUN", "UTC", "2026-03-02T00:00:00Z", "2026-03-08T01:00:00Z"},
		{"0 0 3 * * *", "Europe/Berlin", "2026-01-10T00:00:00Z", "2026-01-10T02:00:00Z"},
		{"0 0 3 * * *", "Europe/Berlin", "2026-07-10T00:00:00Z", "2026-07-10T01:00:00Z"},
		{"0 30 2 * * *", "Europe/Berlin", "2026-03-28T12:00:00Z", "2026-03-30T00:30:00Z"},
		{"0 0 0 29 2 *", "", "2096-03-01T00:00:00Z", "2104-02-29T00:00:00Z"},
	} {
		s, err := schedule.Parse(c.expression, c.zone)
		if err != nil {
			t.Fatalf("%q: %v", c.expression, err)
		}
		after, err := time.Parse(time.RFC3339Nano, c.after)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Next(after).Format(time.RFC3339Nano); got != c.want {
			t.Errorf("%q in %q after %s: got %s, want %s", c.expression, c.zone, c.after, got, c.want)
		}
	}
}

func TestSundayIsZeroOrSeven(t *testing.T) {
	for days, want := range map[string]string{
		"7": "Sun", "07": "Sun", "0,7": "Sun", "7-7": "Sun", "7/2": "Sun", "3,7": "Wed Sun", "5-7": "Fri Sat Sun", "fri-7": "Fri Sat Sun",
		"SAT-SUN": "Sat Sun", "6-0": "Sat Sun", "7-2": "Mon Tue Sun", "1-7/2": "Mon Wed Fri Sun", "2-7/2": "Tue Thu Sat",
		"0-7": "Mon Tue Wed Thu Fri Sat Sun", "0-0": "Sun", "*/7": "Sun", "1/2": "Mon Wed Fri", "1-5/7": "Mon",
	} {
		s, err := schedule.Parse("0 0 3 * * "+days, "")
		if err != nil {
			t.Errorf("%s: %v", days, err)
			continue
		}
		monday := time.Date(2026, time.March, 2, 0, 0, 0, 0, time.UTC)
		var got []string
		for slot := s.Next(monday); slot.Before(monday.AddDate(0, 0, 7)); slot = s.Next(slot) {
			got = append(got, slot.Format("Mon"))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s runs on %v, want %s", days, got, want)
		}
	}
}

// A five-field expression read as six would run a daily backup every hour; an impossible date would never run.
func TestABadScheduleIsRefusedWithTheFix(t *testing.T) {
	for _, c := range []struct{ expression, zone, want string }{
		{"0 3 * * *", "", `write "0 0 3 * * *"`},
		{"0 1 * * 0", "", `write "0 0 1 * * 0"`},
		{"0 0 0 30 2 *", "", "never runs"},
		{"0 0 0 31 4,6 *", "", "never runs"},
		{"@every 0s", "", "give six fields"},
		{"@daily", "", `write "0 0 0 * * *"`},
		{"TZ=UTC 0 3 * * *", "", "spec.timeZone"},
		{"CRON_TZ=UTC", "", "spec.timeZone"},
		{" ", "", "empty"},
		{"0 0 3 * * 8", "", "above maximum"},
		{"0 0 3 * * 5-8", "", "above maximum"},
		{"0 0 3 * * 5-7/0", "", "invalid cron expression"},
		{"0 0 3 * * * 2026", "", "found 7 fields"},
		{"0 0 24 * * *", "", "above maximum"},
		{"*/0 * * * * *", "", "step"},
		{", * * * * *", "", "names no value"},
		{"0 0 3 * * *", "Mars/Olympus", "IANA"},
		{"0 0 3 * * *", "Local", "IANA"},
	} {
		if _, err := schedule.Parse(c.expression, c.zone); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q in %q: got %v, want an error with %q", c.expression, c.zone, err, c.want)
		}
	}
}

func FuzzAParsedScheduleHasANextSlot(f *testing.F) {
	for _, seed := range []string{"0 0 3 * * *", "1-5/2 ? * 29 FEB *", "0 0 0 31 * MON", "TZ=", "@every 1s"} {
		f.Add(seed)
	}
	after := time.Date(2026, time.March, 1, 0, 0, 0, 0, time.UTC)
	f.Fuzz(func(t *testing.T, expression string) {
		if s, err := schedule.Parse(expression, ""); err == nil && !s.Next(after).After(after) {
			t.Errorf("%q has no next slot", expression)
		}
	})
}
