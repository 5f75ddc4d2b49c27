package fault

// Name identifies an injected bug. Callers use the constants below, so a misspelt name does not
// compile.
type Name string

// The injectable bugs, each with what goes wrong when it is active.
const (
	// RuleOrderReversed: the last matching rule decides instead of the first, so an exception that
	// precedes a general rule has no effect.
	RuleOrderReversed Name = "rule-order-reversed"
	// RestrictionIgnored: an owner grants a forwarded request the export's rights, regardless of the
	// caller's own rights.
	RestrictionIgnored Name = "restriction-ignored"
	// ResumeFromZero: a reconnecting reader requests everything instead of resuming at its position,
	// so a short outage costs a full listing.
	ResumeFromZero Name = "resume-from-zero"
	// ResumeSkipsOne: a reconnecting reader resumes one position too late, and misses one change.
	ResumeSkipsOne Name = "resume-skips-one"
	// RemovalLost: a tombstone is not sent, so consumers keep a removed context.
	RemovalLost Name = "removal-lost"
	// ResumeAcrossViews: a consumer resumes although its view has changed, so it keeps data that was
	// withdrawn while it was disconnected.
	ResumeAcrossViews Name = "resume-across-views"
	// HiddenRemovalTold: the removal of a context that an export hides is sent, with its path.
	HiddenRemovalTold Name = "hidden-removal-told"
	// ReboundShowsAll: a context whose schema changes is sent in full, including the members that
	// the export hides.
	ReboundShowsAll Name = "rebound-shows-all"
	// SecretTold: the value of a secret setting is sent to a consumer that should only learn that
	// it is set.
	SecretTold Name = "secret-told"
	// ReferenceTellsPath: a reference is sent with its path even if the export hides its target.
	ReferenceTellsPath Name = "reference-tells-path"
	// HiddenStalenessTold: a staleness marker is sent, with its path and nodes, even if the export
	// shows nothing that it covers.
	HiddenStalenessTold Name = "hidden-staleness-told"
	// HiddenHopNamed: a staleness marker names the nodes of the failed hop, although the export shows
	// nothing that came over that hop.
	HiddenHopNamed Name = "hidden-hop-named"
	// LoopComesBack: data that returns through a loop of links is mounted as another node's.
	LoopComesBack Name = "loop-comes-back"
	// AnswerBeforeCommit: a write is confirmed before it is durable, so kill -9 right after the
	// response loses it.
	AnswerBeforeCommit Name = "answer-before-commit"
	// ConfirmBeforeQuorum: a cluster confirms a setting before a majority has it, so a later read may
	// miss it.
	ConfirmBeforeQuorum Name = "confirm-before-quorum"
	// StaleNeverSet: a dead link does not mark its mount as stale, so old values keep good quality.
	StaleNeverSet Name = "stale-never-set"
	// GoodBeforeCatchUp: the staleness marker is removed on reconnect, before the mirror has reached
	// the announced heads. Values from before the outage then have good quality for a while.
	GoodBeforeCatchUp Name = "good-before-catch-up"
	// InvitationTwice: redeeming an invitation does not use it up, so a second node can join with the
	// same token.
	InvitationTwice Name = "invitation-twice"
	// RevokedStaysOpen: a revocation only refuses new connections, so a revoked node's streams stay
	// open.
	RevokedStaysOpen Name = "revoked-stays-open"
	// LeafNotRenewed: the node's certificate is never renewed, so peers refuse it once it expires.
	LeafNotRenewed Name = "leaf-not-renewed"
	// BackupWithoutLog: a backup copies the database file without its write-ahead log, so it lacks
	// the newest confirmed commits.
	BackupWithoutLog Name = "backup-without-log"
	// SynchronousNormal: the database uses synchronous=NORMAL, so a commit is confirmed before it is
	// fsynced.
	SynchronousNormal Name = "synchronous-normal"
	// NamesNotKept: directories are not fsynced, so a power cut loses the directory entries of
	// fsynced files.
	NamesNotKept Name = "names-not-kept"
	// RenameWithoutFsync: a file is renamed before its content is on disk, so a power cut leaves it
	// empty or torn.
	RenameWithoutFsync Name = "rename-without-fsync"
	// FsyncTriedAgain: a failed fsync is retried. The retry succeeds, although the data is lost.
	FsyncTriedAgain Name = "fsync-tried-again"
	// FailedWriteGoesOn: a failed write fails only its own commit, and the node goes on writing.
	FailedWriteGoesOn Name = "failed-write-goes-on"
	// StrangersStay: unauthenticated connections never time out, so a client can block a listener by
	// opening enough of them.
	StrangersStay Name = "strangers-stay"
	// StrangersInFront: a full listener refuses a new connection instead of evicting an old one, so
	// the first clients lock out all others.
	StrangersInFront Name = "strangers-in-front"
	// FramesUnpaced: HTTP/2 frames are not rate-limited, so a flood of them occupies all CPUs.
	FramesUnpaced Name = "frames-unpaced"
	// FieldsNotCounted: repeated fields are not counted before a message is decoded, so two bytes from
	// a peer can allocate a hundred.
	FieldsNotCounted Name = "fields-not-counted"
	// MountsNotCounted: a provider's data may use unlimited memory.
	MountsNotCounted Name = "mounts-not-counted"
	// GoneCountsForever: contexts removed from a mount stay counted for as long as removals continue,
	// so a mount with steady churn eventually reaches its limit.
	GoneCountsForever Name = "gone-counts-forever"
	// RingOfAnyBytes: the sample ring buffer limits only the number of samples, so long strings
	// exhaust memory.
	RingOfAnyBytes Name = "ring-of-any-bytes"
	// RingOfOneNeighbour: one peer's samples can fill the ring buffer, regardless of the memory limit
	// of its mount.
	RingOfOneNeighbour Name = "ring-of-one-neighbour"
	// RequestsAllAtOnce: there is no limit on how many of a peer's requests are read concurrently.
	RequestsAllAtOnce Name = "requests-all-at-once"
	// RequestsUnpaced: a peer's largest requests are decoded back to back, without rate limiting.
	RequestsUnpaced Name = "requests-unpaced"
	// AckAnyOccurrence: an action applies to whichever occurrence is open, so a late acknowledgement
	// silences a new alert.
	AckAnyOccurrence Name = "ack-any-occurrence"
	// StaleClearsAlert: stale or bad input counts as a healthy value, so an outage clears alerts.
	StaleClearsAlert Name = "stale-clears-alert"
	// EndAfterStart: the end of an alert is sent after its next occurrence, so the last message says
	// resolved.
	EndAfterStart Name = "end-after-start"
	// UntoldCauseSuppresses: a root cause silences alerts on a route that does not report that cause.
	UntoldCauseSuppresses Name = "untold-cause-suppresses"
	// AckCoversWorse: an acknowledgement stays when its alert gets worse.
	AckCoversWorse Name = "ack-covers-worse"
	// GapResetsDelay: a bad sample or a restart resets the delay of an alert.
	GapResetsDelay Name = "gap-resets-delay"
	// AlertKeepsOwnersPath: an alert that is loaded from a mirror at startup lacks the path of its
	// site.
	AlertKeepsOwnersPath Name = "alert-keeps-owners-path"
	// SubjectIgnored: rules and exports check alerts, overrides and windows only by their own paths,
	// and not by their subjects.
	SubjectIgnored Name = "subject-ignored"
	// FailingChannelLooksWell: a channel that cannot deliver reports the state ok, and raises no alert.
	FailingChannelLooksWell Name = "failing-channel-looks-well"
	// EmptyStepIsAwaited: an escalation waits for a step that can reach nobody.
	EmptyStepIsAwaited Name = "empty-step-is-awaited"
	// RouteStopsWithAuthor: a route to a rota stops when its author is disabled.
	RouteStopsWithAuthor Name = "route-stops-with-author"
	// LastingAlarmCountsAsFlapping: a critical alarm that returns and stays waits until it has settled.
	LastingAlarmCountsAsFlapping Name = "lasting-alarm-counts-as-flapping"
)

// Names returns all injectable bugs, for tests that try each one.
func Names() []Name {
	return []Name{
		RuleOrderReversed, ResumeFromZero, ResumeSkipsOne, RemovalLost, ResumeAcrossViews, HiddenRemovalTold, ReboundShowsAll, SecretTold,
		ReferenceTellsPath, HiddenStalenessTold, HiddenHopNamed, LoopComesBack, AnswerBeforeCommit, StaleNeverSet, GoodBeforeCatchUp,
		InvitationTwice, RevokedStaysOpen, LeafNotRenewed, BackupWithoutLog, SynchronousNormal, NamesNotKept, RenameWithoutFsync,
		FsyncTriedAgain, FailedWriteGoesOn, StrangersStay, StrangersInFront, FramesUnpaced, FieldsNotCounted, RestrictionIgnored,
		MountsNotCounted, GoneCountsForever, RingOfAnyBytes, RingOfOneNeighbour, RequestsAllAtOnce, RequestsUnpaced,
		AckAnyOccurrence, SubjectIgnored, StaleClearsAlert, ConfirmBeforeQuorum,
		EndAfterStart, UntoldCauseSuppresses, AckCoversWorse, GapResetsDelay, AlertKeepsOwnersPath, FailingChannelLooksWell,
		EmptyStepIsAwaited, RouteStopsWithAuthor, LastingAlarmCountsAsFlapping,
	}
}
