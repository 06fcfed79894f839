// Package errno names the error and warning numbers of MySQL and MariaDB. Each comment has the server's own symbol.
//
// The numbers have the type that the driver and sqlconn.Errno return. What a number means for a decision, such as which
// errors are worth a retry, belongs to the package that decides.
//
// Imports: the standard library. Pure: no clock, no environment, no I/O.
package errno

import "strconv"

// Numbers from before the flavors diverged. A newer server may have retired one, but does not reuse it.
const (
	Write                      uint16 = 3    // EE_WRITE
	OpenFile                   uint16 = 29   // EE_FILENOTFOUND
	CannotCreateTable          uint16 = 1005 // ER_CANT_CREATE_TABLE
	FileNotFound               uint16 = 1017 // ER_FILE_NOT_FOUND
	DiskFull                   uint16 = 1021 // ER_DISK_FULL
	WriteFile                  uint16 = 1026 // ER_ERROR_ON_WRITE
	StorageEngine              uint16 = 1030 // ER_GET_ERRNO
	IllegalEngineOption        uint16 = 1031 // ER_ILLEGAL_HA
	RowNotFound                uint16 = 1032 // ER_KEY_NOT_FOUND
	TooManyConnections         uint16 = 1040 // ER_CON_COUNT_ERROR
	OutOfResources             uint16 = 1041 // ER_OUT_OF_RESOURCES
	DatabaseDenied             uint16 = 1044 // ER_DBACCESS_DENIED_ERROR
	AccessDenied               uint16 = 1045 // ER_ACCESS_DENIED_ERROR
	UnknownDatabase            uint16 = 1049 // ER_BAD_DB_ERROR
	TableExists                uint16 = 1050 // ER_TABLE_EXISTS_ERROR
	BadTable                   uint16 = 1051 // ER_BAD_TABLE_ERROR
	ServerShutdown             uint16 = 1053 // ER_SERVER_SHUTDOWN
	UnknownColumn              uint16 = 1054 // ER_BAD_FIELD_ERROR
	DuplicateColumn            uint16 = 1060 // ER_DUP_FIELDNAME
	DuplicateIndex             uint16 = 1061 // ER_DUP_KEYNAME
	DuplicateEntry             uint16 = 1062 // ER_DUP_ENTRY
	Syntax                     uint16 = 1064 // ER_PARSE_ERROR
	InvalidDefault             uint16 = 1067 // ER_INVALID_DEFAULT
	KeyTooLong                 uint16 = 1071 // ER_TOO_LONG_KEY
	CannotDropColumnOrKey      uint16 = 1091 // ER_CANT_DROP_FIELD_OR_KEY
	UnknownThread              uint16 = 1094 // ER_NO_SUCH_THREAD
	KillDenied                 uint16 = 1095 // ER_KILL_DENIED_ERROR
	BlobDefault                uint16 = 1101 // ER_BLOB_CANT_HAVE_DEFAULT
	UnknownTable               uint16 = 1109 // ER_UNKNOWN_TABLE
	TableFull                  uint16 = 1114 // ER_RECORD_FILE_FULL
	RowTooLarge                uint16 = 1118 // ER_TOO_BIG_ROWSIZE
	FunctionExists             uint16 = 1125 // ER_UDF_EXISTS
	FunctionNotDefined         uint16 = 1128 // ER_FUNCTION_NOT_DEFINED
	HostBlocked                uint16 = 1129 // ER_HOST_IS_BLOCKED
	HostNotAllowed             uint16 = 1130 // ER_HOST_NOT_PRIVILEGED
	NoSuchUser                 uint16 = 1133 // ER_PASSWORD_NO_MATCH
	ColumnCount                uint16 = 1136 // ER_WRONG_VALUE_COUNT_ON_ROW
	NoSuchGrant                uint16 = 1141 // ER_NONEXISTING_GRANT
	TableDenied                uint16 = 1142 // ER_TABLEACCESS_DENIED_ERROR
	ColumnDenied               uint16 = 1143 // ER_COLUMNACCESS_DENIED_ERROR
	IllegalGrant               uint16 = 1144 // ER_ILLEGAL_GRANT_FOR_TABLE
	NoSuchTable                uint16 = 1146 // ER_NO_SUCH_TABLE
	NoSuchTableGrant           uint16 = 1147 // ER_NONEXISTING_TABLE_GRANT
	GrantSyntax                uint16 = 1149 // ER_SYNTAX_ERROR
	AbortedConnection          uint16 = 1152 // ER_ABORTING_CONNECTION
	PacketTooLarge             uint16 = 1153 // ER_NET_PACKET_TOO_LARGE
	NetRead                    uint16 = 1158 // ER_NET_READ_ERROR
	NetReadTimeout             uint16 = 1159 // ER_NET_READ_INTERRUPTED
	NetWrite                   uint16 = 1160 // ER_NET_ERROR_ON_WRITE
	NetWriteTimeout            uint16 = 1161 // ER_NET_WRITE_INTERRUPTED
	InitConnectFailed          uint16 = 1184 // ER_NEW_ABORTING_CONNECTION
	WrongColumnName            uint16 = 1166 // ER_WRONG_COLUMN_NAME
	RequiresPrimaryKey         uint16 = 1173 // ER_REQUIRES_PRIMARY_KEY
	NoSuchIndex                uint16 = 1176 // ER_KEY_DOES_NOT_EXITS
	DuringCommit               uint16 = 1180 // ER_ERROR_DURING_COMMIT
	UnknownVariable            uint16 = 1193 // ER_UNKNOWN_SYSTEM_VARIABLE
	ConnectionMetadata         uint16 = 1201 // ER_CONNECTION_METADATA
	UserConnections            uint16 = 1203 // ER_TOO_MANY_USER_CONNECTIONS
	LockWaitTimeout            uint16 = 1205 // ER_LOCK_WAIT_TIMEOUT
	Deadlock                   uint16 = 1213 // ER_LOCK_DEADLOCK
	WrongUsage                 uint16 = 1221 // ER_WRONG_USAGE
	UserLimit                  uint16 = 1226 // ER_USER_LIMIT_REACHED
	PrivilegeNeeded            uint16 = 1227 // ER_SPECIFIC_ACCESS_DENIED_ERROR
	GlobalVariable             uint16 = 1229 // ER_GLOBAL_VARIABLE
	WrongVariableType          uint16 = 1232 // ER_WRONG_TYPE_FOR_VAR
	NotSupported               uint16 = 1235 // ER_NOT_SUPPORTED_YET
	SourceReading              uint16 = 1236 // ER_SOURCE_FATAL_ERROR_READING_BINLOG
	WrongVariableScope         uint16 = 1238 // ER_INCORRECT_GLOBAL_LOCAL_VAR, also for a read-only variable
	TypeConverted              uint16 = 1246 // ER_AUTO_CONVERT
	CollationMix               uint16 = 1267 // ER_CANT_AGGREGATE_2COLLATIONS
	DropUser                   uint16 = 1268 // ER_DROP_USER
	RevokeGrants               uint16 = 1269 // ER_REVOKE_GRANTS
	UnknownEngine              uint16 = 1286 // ER_UNKNOWN_STORAGE_ENGINE
	Deprecated                 uint16 = 1287 // ER_WARN_DEPRECATED_SYNTAX
	OptionPrevents             uint16 = 1290 // ER_OPTION_PREVENTS_STATEMENT
	DuplicateLabel             uint16 = 1291 // ER_DUPLICATED_VALUE_IN_TYPE
	RoutineExists              uint16 = 1304 // ER_SP_ALREADY_EXISTS
	NoSuchRoutine              uint16 = 1305 // ER_SP_DOES_NOT_EXIST
	Interrupted                uint16 = 1317 // ER_QUERY_INTERRUPTED
	InvalidView                uint16 = 1356 // ER_VIEW_INVALID
	TriggerExists              uint16 = 1359 // ER_TRG_ALREADY_EXISTS
	NoSuchTrigger              uint16 = 1360 // ER_TRG_DOES_NOT_EXIST
	RoutineDenied              uint16 = 1370 // ER_PROCACCESS_DENIED_ERROR
	RelayLogPurge              uint16 = 1371 // ER_RELAY_LOG_FAIL
	PasswordHashLength         uint16 = 1372 // ER_PASSWD_LENGTH
	RelayLogInit               uint16 = 1380 // ER_RELAY_LOG_INIT
	AccountOperation           uint16 = 1396 // ER_CANNOT_USER
	XAFailed                   uint16 = 1401 // ER_XAER_RMERR
	NoSuchRoutineGrant         uint16 = 1403 // ER_NONEXISTING_PROC_GRANT
	GrantCreatesUser           uint16 = 1410 // ER_CANT_CREATE_USER_WITH_GRANT
	DefinitionChanged          uint16 = 1412 // ER_TABLE_DEF_CHANGED
	UnsafeRoutine              uint16 = 1418 // ER_BINLOG_UNSAFE_ROUTINE
	NoSuchDefiner              uint16 = 1449 // ER_NO_SUCH_USER
	TooManyStatements          uint16 = 1461 // ER_MAX_PREPARED_STMT_COUNT_REACHED
	StringTooLong              uint16 = 1470 // ER_WRONG_STRING_LENGTH
	IllegalCreateOption        uint16 = 1478 // ER_ILLEGAL_HA_CREATE_OPTION
	PluginNotLoaded            uint16 = 1524 // ER_PLUGIN_IS_NOT_LOADED
	EventExists                uint16 = 1537 // ER_EVENT_ALREADY_EXISTS
	UnknownEvent               uint16 = 1539 // ER_EVENT_DOES_NOT_EXIST
	ArgumentCount              uint16 = 1582 // ER_WRONG_PARAMCOUNT_TO_NATIVE_FCT
	RelayLogRead               uint16 = 1594 // ER_SLAVE_RELAY_LOG_READ_FAILURE
	SourceCommand              uint16 = 1597 // ER_SLAVE_MASTER_COM_FAILURE
	NoSourceInfo               uint16 = 1617 // WARN_NO_MASTER_INFO
	ReadOnlyInSession          uint16 = 1621 // ER_VARIABLE_IS_READONLY
	FunctionNameCollision      uint16 = 1630 // ER_FUNC_INEXISTENT_NAME_COLLISION
	ColumnConversion           uint16 = 1677 // ER_SLAVE_CONVERSION_FAILED
	DeprecatedWithoutSuccessor uint16 = 1681 // ER_WARN_DEPRECATED_SYNTAX_NO_REPLACEMENT
	TableSkipped               uint16 = 1684 // ER_WARN_I_S_SKIPPED_TABLE
	OutOfRange                 uint16 = 1690 // ER_DATA_OUT_OF_RANGE
	AccessDeniedNoPassword     uint16 = 1698 // ER_ACCESS_DENIED_NO_PASSWORD_ERROR
	SetPasswordPlugin          uint16 = 1699 // ER_SET_PASSWORD_AUTH_PLUGIN
	IndexColumnTooLong         uint16 = 1709 // ER_INDEX_COLUMN_TOO_LONG
	InvalidPassword            uint16 = 1819 // ER_NOT_VALID_PASSWORD
	MustChangePassword         uint16 = 1820 // ER_MUST_CHANGE_PASSWORD
	ForeignKeyNoIndex          uint16 = 1822 // ER_FK_NO_INDEX_PARENT
	PasswordFormat             uint16 = 1827 // ER_PASSWORD_FORMAT
	MalformedPacket            uint16 = 1835 // ER_MALFORMED_PACKET
	ReadOnlyMode               uint16 = 1836 // ER_READ_ONLY_MODE
	PasswordExpired            uint16 = 1862 // ER_MUST_CHANGE_PASSWORD_LOGIN
	ApplierMetadata            uint16 = 1872 // ER_REPLICA_AM_INIT_REPOSITORY
	TemporaryFileWrite         uint16 = 1878 // ER_TEMP_FILE_WRITE_FAILURE
)

// Numbers of the client library. A replica's receiver reports them too.
const (
	FirstClient       uint16 = 2000 // CR_MIN_ERROR
	SocketConnect     uint16 = 2002 // CR_CONNECTION_ERROR
	HostConnect       uint16 = 2003 // CR_CONN_HOST_ERROR
	UnknownHost       uint16 = 2005 // CR_UNKNOWN_HOST
	ServerGone        uint16 = 2006 // CR_SERVER_GONE_ERROR
	ServerLost        uint16 = 2013 // CR_SERVER_LOST
	TLSConnect        uint16 = 2026 // CR_SSL_CONNECTION_ERROR
	AuthPluginMissing uint16 = 2059 // CR_AUTH_PLUGIN_CANNOT_LOAD
	AuthPluginFailed  uint16 = 2061 // CR_AUTH_PLUGIN_ERR
	LastClient        uint16 = 2999 // CR_MAX_ERROR
)

// Numbers of MySQL. MariaDB has other errors under those from 4000.
const (
	NoTriggerToFollow       uint16 = 3011  // ER_REFERENCED_TRG_DOES_NOT_EXIST
	OfflineMode             uint16 = 3032  // ER_SERVER_OFFLINE_MODE
	NoSuchChannel           uint16 = 3074  // ER_REPLICA_CHANNEL_DOES_NOT_EXIST
	RefusedByGroup          uint16 = 3098  // ER_BEFORE_DML_VALIDATION_ERROR
	ReplicationHook         uint16 = 3100  // ER_RUN_HOOK_ERROR
	RolledBackAtCommit      uint16 = 3101  // ER_TRANSACTION_ROLLBACK_DURING_COMMIT
	AccountLocked           uint16 = 3118  // ER_ACCOUNT_HAS_BEEN_LOCKED
	InsecureTransport       uint16 = 3159  // ER_SECURE_TRANSPORT_REQUIRED
	DisabledEngine          uint16 = 3161  // ER_DISABLED_STORAGE_ENGINE
	NoSuchTablespace        uint16 = 3510  // ER_TABLESPACE_MISSING_WITH_NAME
	UnknownAuthID           uint16 = 3523  // ER_UNKNOWN_AUTHID
	RoleNotGranted          uint16 = 3530  // ER_ROLE_NOT_GRANTED
	IllegalPrivilege        uint16 = 3619  // ER_ILLEGAL_PRIVILEGE_LEVEL
	MandatoryRole           uint16 = 3628  // ER_MANDATORY_ROLE
	CloneDonorBusy          uint16 = 3634  // ER_CLONE_TOO_MANY_CONCURRENT_CLONES
	PasswordHistory         uint16 = 3638  // ER_CREDENTIALS_CONTRADICT_TO_HISTORY
	DiskFullNoWait          uint16 = 3675  // ER_DISK_FULL_NOWAIT
	RestartFailed           uint16 = 3707  // ER_RESTART_SERVER_FAILED
	ReservedTablespace      uint16 = 3723  // ER_RESERVED_TABLESPACE_NAME
	ForeignKeyNoColumn      uint16 = 3734  // ER_FK_NO_COLUMN_PARENT
	TableWithoutPrimaryKey  uint16 = 3750  // ER_TABLE_WITHOUT_PK
	ForeignKeyIncompatible  uint16 = 3780  // ER_FK_INCOMPATIBLE_COLUMNS
	NoSuchCheck             uint16 = 3821  // ER_CHECK_CONSTRAINT_NOT_FOUND
	GrantAs                 uint16 = 3836  // ER_UKNOWN_AUTH_ID_OR_ACCESS_DENIED_FOR_GRANT_AS
	CannotConvert           uint16 = 3854  // ER_CANNOT_CONVERT_STRING
	BackupLock              uint16 = 3857  // ER_RPL_CANT_STOP_REPLICA_WHILE_LOCKED_BACKUP
	CloneDonor              uint16 = 3862  // ER_CLONE_DONOR
	CloneVersion            uint16 = 3864  // ER_CLONE_DONOR_VERSION
	ClonePlatform           uint16 = 3866  // ER_CLONE_PLATFORM
	CloneConfig             uint16 = 3868  // ER_CLONE_CONFIG
	ClonePluginMatch        uint16 = 3870  // ER_CLONE_PLUGIN_MATCH
	CloneDiskSpace          uint16 = 3873  // ER_CLONE_DISK_SPACE
	SecondPasswordEmpty     uint16 = 3878  // ER_SECOND_PASSWORD_CANNOT_BE_EMPTY
	PartiallyRevoked        uint16 = 3879  // ER_DB_ACCESS_DENIED
	RetainOnPluginChange    uint16 = 3894  // ER_PASSWORD_CANNOT_BE_RETAINED_ON_PLUGIN_CHANGE
	RetainWithEmptyPassword uint16 = 3895  // ER_CURRENT_PASSWORD_CANNOT_BE_RETAINED
	PrivilegeNotRegistered  uint16 = 3929  // ER_WARN_DA_PRIVILEGE_NOT_REGISTERED
	PasswordLock            uint16 = 3955  // ER_USER_ACCESS_DENIED_FOR_USER_ACCOUNT_BLOCKED_BY_PASSWORD_LOCK
	AccountIsDefiner        uint16 = 4006  // ER_CANNOT_USER_REFERENCED_AS_DEFINER
	IdleTimeout             uint16 = 4031  // ER_CLIENT_INTERACTION_TIMEOUT
	NoSuchFactor            uint16 = 4057  // ER_MFA_METHOD_NOT_EXISTS
	AuthenticationPolicy    uint16 = 4058  // ER_AUTHENTICATION_POLICY_MISMATCH
	FactorRegistration      uint16 = 4060  // ER_INVALID_USER_FOR_REGISTRATION
	ForeignKeyNoUniqueIndex uint16 = 6125  // ER_FK_NO_UNIQUE_INDEX_PARENT
	ReceiverReading         uint16 = 13114 // ER_SERVER_SOURCE_FATAL_ERROR_READING_BINLOG: the receiver's SourceReading
	ReplicaFatal            uint16 = 13117 // ER_REPLICA_FATAL_ERROR
	ReceiverCommand         uint16 = 13120 // ER_REPLICA_SOURCE_COM_FAILURE
	ApplierReading          uint16 = 13121 // ER_REPLICA_RELAY_LOG_READ_FAILURE
	NoApplier               uint16 = 13124 // ER_SERVER_REPLICA_AM_INIT_REPOSITORY: the recorded relay log is missing
	ApplierConversion       uint16 = 13146 // ER_SERVER_REPLICA_CONVERSION_FAILED
)

// Numbers of MariaDB. MySQL has other errors under those from 4000.
const (
	ConnectionKilled     uint16 = 1927 // ER_CONNECTION_KILLED
	PositionUpdate       uint16 = 1942 // ER_CANNOT_UPDATE_GTID_STATE
	OutOfOrder           uint16 = 1950 // ER_GTID_STRICT_OUT_OF_ORDER
	InvalidRole          uint16 = 1959 // ER_INVALID_ROLE
	CannotGrantRole      uint16 = 1961 // ER_CANNOT_GRANT_ROLE
	CannotRevokeRole     uint16 = 1962 // ER_CANNOT_REVOKE_ROLE
	PriorCommitFailed    uint16 = 1964 // ER_PRIOR_COMMIT_FAILED
	PluginExists         uint16 = 1968 // ER_PLUGIN_INSTALLED
	UnknownView          uint16 = 4092 // ER_UNKNOWN_VIEW
	UserBlocked          uint16 = 4150 // ER_USER_IS_BLOCKED
	AccountLockedMariaDB uint16 = 4151 // ER_ACCOUNT_HAS_BEEN_LOCKED
	BinlogInUse          uint16 = 4243 // from 12.3: a session reads the binary log that is to be reset
)

// Text returns a number as the Code column of SHOW WARNINGS has it.
func Text(number uint16) string { return strconv.Itoa(int(number)) }
