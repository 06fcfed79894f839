package v1alpha1

// Reasons why a change of the server image is blocked.
const (
	// ReasonUnsupportedUpgrade: the new image cannot start on the data, because it skips a series, is a downgrade, or has
	// an unsupported server.
	ReasonUnsupportedUpgrade = "UnsupportedUpgrade"
	// ReasonSeriesMismatch: a catalog's image has a server of another series than the catalog declares.
	ReasonSeriesMismatch = "SeriesMismatch"
	// ReasonUpgradeCheckPending: a change of series is waiting for the primary to report what could block it.
	ReasonUpgradeCheckPending = "UpgradeCheckPending"
	// ReasonAuthenticationPluginDisabled: accounts use an authentication plugin that the new series disables.
	ReasonAuthenticationPluginDisabled = "AuthenticationPluginDisabled"
	// ReasonPreparedTransactions: prepared XA transactions must be ended before a change of series.
	ReasonPreparedTransactions = "PreparedTransactions"
	// ReasonIncompatibleSchema: tables, views, stored programs or accounts do not work on the new series.
	ReasonIncompatibleSchema = "IncompatibleSchema"
	// ReasonBackupRequired: a change of series is waiting for you to take a Backup; a scheduled one does not count.
	ReasonBackupRequired = "BackupRequired"
)
