// Package settings reports whether the running servers use what the spec configures. It owns the conditions
// SettingsInEffect and ExtensionsReady, and changes nothing else.
//
// Instances that report no settings are not judged.
package settings
