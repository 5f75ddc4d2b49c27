package server

import (
	"context"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/replication"
	"banyan/server/internal/federation/revocations"

	"github.com/hashicorp/go-hclog"
)

// This file has what the command line and package topologies need from the modules, which they cannot
// import. Like all Go names outside clients/go, these may change in any release.

// Configuration of a node.
type (
	Config     = config.Config
	File       = config.File
	Listeners  = config.Listeners
	LogOptions = config.LogOptions
)

// Request is an operation for a node's router.
type Request = router.Request

// Fetch says which backup FetchBackup downloads.
type Fetch = enrolment.Fetch

// Names of the listeners.
const (
	DoorAPI   = config.DoorAPI
	DoorLinks = config.DoorLinks
)

// Doors are the listeners of a node.
var Doors = config.Doors

// Names of built-in kinds.
const (
	KindNode      = controller.KindNode
	KindUser      = controller.KindUser
	KindForeign   = controller.KindForeign
	KindToken     = controller.KindToken
	KindDevices   = controller.KindDevices
	KindLink      = controller.KindLink
	KindExport    = controller.KindExport
	KindMount     = controller.KindMount
	KindRule      = correlation.KindRule
	KindProcessor = correlation.KindProcessor
	KindSearch    = search.KindSearch
)

// Operations of a Request.
const (
	OpSet    = controller.OpSet
	OpCall   = controller.OpCall
	OpCreate = controller.OpCreate
	OpRemove = controller.OpRemove
)

// LoadFile reads a configuration file. Relative paths in it are relative to its folder. An error
// names the file, line and column.
func LoadFile(path string) (File, error) {
	return config.LoadFile(path)
}

// ParseFile parses a configuration. It refuses unknown keys, duplicate keys and values of the wrong
// type, with their line and column.
func ParseFile(name string, raw []byte) (File, error) {
	return config.ParseFile(name, raw)
}

// NewLogger creates a logger that is named after the node. Its levels and format follow the
// settings of /system.
func NewLogger(o LogOptions, node string) hclog.Logger {
	return config.NewLogger(o, node)
}

// DrawPassword generates a password of 20 characters (98 bits), without characters that look alike.
func DrawPassword() string {
	return auth.DrawPassword()
}

// RulesValue converts rules to the table that a user, a role or an export stores.
func RulesValue(rules []access.Rule) model.Value {
	return auth.RulesValue(rules)
}

// CheckRule validates the typed settings of a correlation rule, an event processor or a saved
// search. Settings that are not given have their defaults.
func CheckRule(kind string, given map[string]model.Value) error {
	return correlation.CheckRule(kind, given)
}

// RuleSchema returns the schema of a rule, a processor or a search, or nil for any other kind.
func RuleSchema(kind string) *model.Schema {
	return correlation.RuleSchema(kind)
}

// CheckBeat validates a link's heartbeat interval, the setting beat.
func CheckBeat(beat time.Duration) error {
	return links.CheckBeat(beat)
}

// CheckPace validates a mount's update rate: the settings interval and deadband.
func CheckPace(interval string, deadband float64) error {
	return links.CheckPace(interval, deadband)
}

// CheckCopied validates a mount's setting copy_events.
func CheckCopied(text string) error {
	return replication.CheckCopied(text)
}

// RestoredAccess decides which users, tokens and links a restored node accepts.
type RestoredAccess = revocations.Restore

// The values of RestoredAccess.Choice.
const (
	KeepCredentials = revocations.Keep
	HoldCredentials = revocations.Hold
)

// FetchBackup downloads a backup that another node stores, and returns the file's name. It needs a
// token from that node, and the backup's recovery key. It connects with a temporary identity,
// because the node's own is inside the backup.
func FetchBackup(ctx context.Context, f Fetch) (file string, err error) {
	return enrolment.FetchBackup(ctx, f)
}

// Examine runs the health checks that need only a node's directory. The node may be stopped.
func Examine(ctx context.Context, f File) []doctor.Finding {
	return system.Examine(ctx, f)
}
