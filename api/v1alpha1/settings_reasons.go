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
	// ReasonSettingNotInEffect: a running server does not use a configured value.
	ReasonSettingNotInEffect = "SettingNotInEffect"
	// ReasonSettingNotPersistent: a variable was changed at runtime, and the next restart will discard the change.
	ReasonSettingNotPersistent = "SettingNotPersistent"
	// ReasonExtensionNotLoaded: a declared plugin or component is not loaded.
	ReasonExtensionNotLoaded = "ExtensionNotLoaded"
	// ReasonExtensionsDiffer: an instance and the primary have different plugins or components loaded.
	ReasonExtensionsDiffer = "ExtensionsDiffer"
)
