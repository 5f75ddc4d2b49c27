package server

import (
	"context"
	"time"

	"banyan/access"
	"banyan/doctor"
	"banyan/model"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/linkadmin"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/replication"
	"banyan/server/internal/serving/api"

	"github.com/hashicorp/go-hclog"
)

// This file holds the published names of package server that are defined in its modules.

// Configuration of a node.
type (
	Config       = config.Config
	File         = config.File
	Listeners    = config.Listeners
	APIFiles     = config.APIFiles
	ACME         = config.ACME
	Certificates = config.Certificates
	Upgrades     = config.Upgrades
	LogOptions   = config.LogOptions
	Ceilings     = config.Ceilings
	Door         = config.Door
)

// Kinds of contexts, their controllers, and the write path.
type (
	Kind       = controller.Kind
	Kinds      = controller.Kinds
	Controller = controller.Controller
	Proposal   = controller.Proposal
	View       = controller.View
	Op         = controller.Op
	Commits    = controller.Commits
	Observer   = controller.Observer
)

// Requests, their callers, and their forwarding to other nodes.
type (
	Router    = router.Router
	Request   = router.Request
	Response  = router.Response
	Edit      = router.Edit
	Forwarder = router.Forwarder
	Caller    = auth.Caller
	Peers     = linkadmin.Peers
	Fetch     = enrolment.Fetch
)

// Names of the listeners.
const (
	DoorAPI   = config.DoorAPI
	DoorLinks = config.DoorLinks
)

// Names of the built-in kinds.
const (
	KindNode      = controller.KindNode
	KindFolder    = controller.KindFolder
	KindUser      = controller.KindUser
	KindRole      = controller.KindRole
	KindForeign   = controller.KindForeign
	KindToken     = controller.KindToken
	KindEvents    = controller.KindEvents
	KindDevices   = controller.KindDevices
	KindLinks     = controller.KindLinks
	KindLink      = controller.KindLink
	KindExport    = controller.KindExport
	KindMount     = controller.KindMount
	KindRules     = controller.KindRules
	KindRule      = correlation.KindRule
	KindProcessor = correlation.KindProcessor
	KindSearch    = search.KindSearch
)

// The operations of a Request.
const (
	OpSet    = controller.OpSet
	OpCall   = controller.OpCall
	OpCreate = controller.OpCreate
	OpRemove = controller.OpRemove
	OpApply  = controller.OpApply
)

// MaxEdits is the maximum number of edits in one batch.
const MaxEdits = router.MaxEdits

var (
	// Doors are the listeners of a node.
	Doors = config.Doors
	// Methods says who may call each method of the core services.
	Methods = api.Methods
	// Routes says who may use each core HTTP route.
	Routes = api.Routes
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
