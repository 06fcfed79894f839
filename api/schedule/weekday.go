package schedule

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// lastSunday is cron's second number for Sunday. The library knows only 0.
const lastSunday = 7

var weekdays = []string{"SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"}

// sundayAsZero rewrites a day-of-week field that has a 7, or a range that ends on Sunday, for the library.
func sundayAsZero(field string) string {
	items := strings.Split(field, ",")
	for i, item := range items {
		items[i] = cmp.Or(listDays(item), item)
	}
	return strings.Join(items, ",")
}

// listDays returns the days of one item as a list. It is empty if the item can go to the library as it is, which also
// reports the errors.
func listDays(item string) string {
	span, stepText, hasStep := strings.Cut(item, "/")
	firstText, lastText, isRange := strings.Cut(span, "-")
	first, last, step := weekday(firstText), weekday(lastText), 1
	if !isRange {
		last = first
	}
	if hasStep {
		step, _ = strconv.Atoi(stepText) // 0 if it is not a number
	}
	if last == 0 && first > 0 {
		last = lastSunday
	}
	if min(first, last) < 0 || step < 1 || max(first, last) != lastSunday {
		return ""
	}
	if first > last {
		first = 0
	}
	var days []string
	for day := first; day <= last; day++ {
		if (day-first)%step == 0 {
			days = append(days, strconv.Itoa(day%lastSunday))
		}
	}
	return strings.Join(days, ",")
}

// weekday is negative if text is neither a number nor the name of a day.
func weekday(text string) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return slices.Index(weekdays, strings.ToUpper(text))
}
