package mycnf

import (
	"maps"
	"slices"
	"strings"
)

// UserSetting is an option of the user's, with where it is set.
type UserSetting struct {
	// File is the name of the additional file; empty for a parameter.
	File string
	// Key and Value are as the user wrote them. Name is the same for all spellings of Key.
	Key, Value, Name string
}

// Bytes returns the value as a size; 0 if it is none.
func (s UserSetting) Bytes() uint64 {
	n, _ := size(strings.TrimSpace(s.Value))
	return n
}

// UserSettings returns the user's options that may take effect, in the server's order. An option in a section for one
// version overrides no earlier one, because the server may not read it. The bounds of the prefix maximum- are left out.
func UserSettings(parameters, files map[string]string) []UserSetting {
	var found []UserSetting
	overridden := map[string]bool{}
	add := func(file string, all, common []setting) {
		everyVersion := map[setting]bool{}
		for _, s := range common {
			everyVersion[s] = true
		}
		for _, s := range slices.Backward(all) {
			if len(s.key) > maxKey || strings.HasPrefix(strings.TrimPrefix(plainName(s.key), "loose_"), "maximum_") {
				continue
			}
			if name := identity(s.key); !overridden[name] {
				found, overridden[name] = append(found, UserSetting{file, s.key, s.value, name}), everyVersion[s]
			}
		}
	}
	parse := func(text string) []setting { return settings(nil, map[string]string{"": text}) }
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(files))) {
		add(name, parse(files[name]), parse(strings.ReplaceAll(files[name], "[mysqld-", "[other-")))
	}
	add("", settings(parameters, nil), nil)
	slices.Reverse(found)
	return found
}
