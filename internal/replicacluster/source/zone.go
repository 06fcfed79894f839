package source

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"
	_ "time/tzdata" // The user's computer may have no zoneinfo.

	api "cnmsql.co/operator/api/v1alpha1"
)

const systemZone = "SYSTEM"

// zoneSamples are a winter and a summer. London is UTC in only one of them.
var zoneSamples = [2]time.Time{time.Date(2025, time.January, 15, 0, 0, 0, 0, time.UTC), time.Date(2025, time.July, 15, 0, 0, 0, 0, time.UTC)}

// offsets are a zone's seconds east of UTC at zoneSamples.
type offsets [len(zoneSamples)]int

// zone is a source's default time zone. The zero value is UTC.
type zone struct {
	// name is time_zone, and abbreviation is system_time_zone.
	name, abbreviation string
	offsets            offsets
}

func (s *session) zone(ctx context.Context) (z zone, err error) {
	offset := func(t time.Time) string {
		return fmt.Sprintf("TIMESTAMPDIFF(SECOND, '%[1]s', CONVERT_TZ('%[1]s', '+00:00', @@global.time_zone))", t.Format(time.DateTime))
	}
	err = s.conn.QueryRowContext(ctx, "SELECT @@global.time_zone, @@global.system_time_zone, "+offset(zoneSamples[0])+", "+offset(zoneSamples[1])).
		Scan(&z.name, &z.abbreviation, &z.offsets[0], &z.offsets[1])
	if err != nil {
		return z, fmt.Errorf("reading the time zone: %w", err)
	}
	return z, nil
}

// fixedZone matches an offset as in default_time_zone, or as in TZ: there it follows a name and counts westwards.
var fixedZone = regexp.MustCompile(`^([A-Z]{3,})?([+-]?\d{1,2})(?::(\d\d))?$`)

// is reports whether a name or an offset means this zone.
func (z zone) is(name string) bool {
	if m := fixedZone.FindStringSubmatch(name); m != nil {
		east, _ := time.ParseDuration(m[2] + "h0" + m[3] + "m")
		if m[1] != "" {
			east = -east
		}
		return z.offsets == offsets{int(east.Seconds()), int(east.Seconds())}
	}
	location, err := time.LoadLocation(name)
	if err != nil {
		return strings.EqualFold(name, z.name)
	}
	var other offsets
	for i, t := range zoneSamples {
		_, other[i] = t.In(location).Zone()
	}
	return other == z.offsets
}

// portable returns the zone as another server knows it. A system zone with daylight saving time has no known name.
func (z zone) portable() string {
	switch {
	case z.name != systemZone:
		return z.name
	case z.offsets[0] == z.offsets[1]:
		return zoneSamples[0].In(time.FixedZone("", z.offsets[0])).Format("-07:00")
	}
	return "<the name of the zone " + z.abbreviation + ", such as Europe/Berlin>"
}

// asTZ returns the zone as a value of TZ. A fixed offset works without zoneinfo in the image.
func (z zone) asTZ() string {
	if z.offsets[0] != z.offsets[1] {
		return z.portable()
	}
	return "LOCAL" + zoneSamples[0].In(time.FixedZone("", -z.offsets[0])).Format("-07:00")
}

// zoneProblems compares the default time zones. A statement that is logged with the zone SYSTEM runs in the replica's
// system zone, whatever its default_time_zone is.
func zoneProblems(source zone, want Requirements) (list problems) {
	own := want.Settings
	system := cmp.Or(own.systemZone.value, "UTC")
	name := strings.TrimSpace(own.zone.value)
	if name == "" || strings.EqualFold(name, systemZone) {
		name = system
	}
	if !source.is(name) {
		list = one(api.ReasonSourceSettings, "The source's time zone is not the Cluster's %s, so NOW(), events and TIMESTAMP columns would be shifted. "+
			"Add to spec.mysql.parameters: {default_time_zone: %q}. To accept the difference, set the parameter to the zone that you want.", name, source.portable())
		list[0].Warning = own.zone.explicit || own.systemZone.explicit || want.Seed == ""
	}
	if source.name == systemZone && !source.is(system) {
		shifted := one(api.ReasonSourceSettings, "The source has time_zone SYSTEM (%s), which means %s in the Cluster. "+
			"Its existing events, and a replicated ALTER TABLE that converts or fills a TIMESTAMP or DATETIME column, would be shifted. "+
			"Add to spec.env: {name: TZ, value: %q}. To accept the difference, set TZ to the zone that you want.", source.abbreviation, system, source.asTZ())
		shifted[0].Warning = own.systemZone.explicit || want.Seed == ""
		list = append(list, shifted...)
	}
	return list
}
