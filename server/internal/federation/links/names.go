package links

// Names of the settings, variables and functions of links, exports and mounts.
const (
	SettingPeer        = "peer"
	SettingPeerName    = "peer_name"
	SettingRole        = "role"
	SettingDials       = "dials"
	SettingAddresses   = "addresses"
	SettingRevoked     = "revoked"
	SettingRoots       = "roots"
	SettingInvitation  = "invitation"
	SettingInvitedTill = "invitation_expires"
	SettingInvitedBy   = "invitation_by"
	SettingAttempt     = "invitation_attempt"
	SettingExport      = "export"
	SettingPaths       = "paths"
	SettingRight       = "right"
	SettingRoot        = "root"
	SettingKinds       = "kinds"
	SettingExceptKinds = "except_kinds"
	SettingSecrets     = "secrets"
	SettingPeople      = "people"

	VariableState   = "state"
	VariableSince   = "since"
	VariableLag     = "lag"
	VariableAddress = "address"
	VariableMounted = "contexts"

	VariableAsOf       = "true_as_of"
	VariableLagChanges = "lag_changes"
	VariableLagSamples = "lag_samples"

	VariableSkew      = "skew"
	VariableRoute     = "route"
	VariableTransport = "transport"
	VariableProblem   = "last_problem"
	VariableProblemAt = "last_problem_at"

	FunctionInvite = "invite"
	FunctionJoin   = "join"
	FunctionRevoke = "revoke"
	FunctionPurge  = "purge"

	ParameterConfirm = "confirm"
)

// Values of the role setting.
const (
	RoleConsumer = "consumer"
	RoleProvider = "provider"
)
