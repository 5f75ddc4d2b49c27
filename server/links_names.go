package server

// Settings, variables and functions of links, exports and mounts.
const (
	settingPeer        = "peer"
	settingPeerName    = "peer_name"
	settingRole        = "role"
	settingDials       = "dials"
	settingAddresses   = "addresses"
	settingRevoked     = "revoked"
	settingRoots       = "roots"
	settingInvitation  = "invitation"
	settingInvitedTill = "invitation_expires"
	settingInvitedBy   = "invitation_by"
	settingAttempt     = "invitation_attempt"
	settingExport      = "export"
	settingPaths       = "paths"
	settingRight       = "right"
	settingRoot        = "root"
	settingKinds       = "kinds"
	settingExceptKinds = "except_kinds"
	settingSecrets     = "secrets"
	settingPeople      = "people"

	variableState   = "state"
	variableSince   = "since"
	variableLag     = "lag"
	variableAddress = "address"
	variableMounted = "contexts"

	variableAsOf       = "true_as_of"
	variableLagChanges = "lag_changes"
	variableLagSamples = "lag_samples"

	variableSkew      = "skew"
	variableRoute     = "route"
	variableProblem   = "last_problem"
	variableProblemAt = "last_problem_at"

	functionInvite = "invite"
	functionJoin   = "join"
	functionRevoke = "revoke"
)

// Roles as settings write them.
const (
	roleConsumer = "consumer"
	roleProvider = "provider"
)
