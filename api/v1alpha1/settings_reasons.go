package v1alpha1

// Conditions about what the running servers use. Both are absent until an instance manager has reported its settings.
const (
	// ConditionSettingsInEffect is False while a server does not use a configured value, or uses one that its next
	// restart will discard.
	ConditionSettingsInEffect = "SettingsInEffect"
	// ConditionExtensionsReady is False while an instance lacks a declared plugin or component, or differs from the
	// primary in those that it has loaded.
	ConditionExtensionsReady = "ExtensionsReady"
)

// Reasons of these conditions when they are False. Each is also the reason of a warning event.
const (
	ReasonSettingNotInEffect   = "SettingNotInEffect"
	ReasonSettingNotPersistent = "SettingNotPersistent"
	ReasonExtensionNotLoaded   = "ExtensionNotLoaded"
	ReasonExtensionsDiffer     = "ExtensionsDiffer"
)
