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

// Requests, who makes them, and their way to other nodes.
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

// LoadFile reads a configuration file. Relative paths in it are relative to its folder. An error names file, line and column.
func LoadFile(path string) (File, error) {
	return config.LoadFile(path)
}

// ParseFile reads a configuration. Unknown keys, keys given twice and values of another form are refused, with line and column.
func ParseFile(name string, raw []byte) (File, error) {
	return config.ParseFile(name, raw)
}

// NewLogger makes the logger that the options ask for, named for the node. Its levels and its form change with the settings of the node's own context.
func NewLogger(o LogOptions, node string) hclog.Logger {
	return config.NewLogger(o, node)
}

// DrawPassword is a new password: 20 characters, 98 bits, none of which looks like another.
func DrawPassword() string {
	return auth.DrawPassword()
}

// RulesValue is a table of rules, for whoever makes a user, a role or an export.
func RulesValue(rules []access.Rule) model.Value {
	return auth.RulesValue(rules)
}

// CheckRule says what is wrong with a rule, a processor or a search whose settings these are, each of its type. What is not given has its default.
func CheckRule(kind string, given map[string]model.Value) error {
	return correlation.CheckRule(kind, given)
}

// RuleSchema is what a rule, a processor or a search has; nil for what is none of them.
func RuleSchema(kind string) *model.Schema {
	return correlation.RuleSchema(kind)
}

// CheckBeat refuses what the setting beat of a link cannot be.
func CheckBeat(beat time.Duration) error {
	return links.CheckBeat(beat)
}

// CheckPace refuses what the settings interval and deadband of a mount cannot be.
func CheckPace(interval string, deadband float64) error {
	return links.CheckPace(interval, deadband)
}

// CheckCopied refuses what the setting copy_events of a mount cannot be.
func CheckCopied(text string) error {
	return replication.CheckCopied(text)
}

// FetchBackup gets the backup that another node keeps, by a token that it made and the recovery key that opens it, and returns the file. Who asks
// shows an identity that is made for this and forgotten: the one of the node lies in the backup.
func FetchBackup(ctx context.Context, f Fetch) (file string, err error) {
	return enrolment.FetchBackup(ctx, f)
}

// Examine looks at the directory of a node that need not run: what can be seen from outside.
func Examine(ctx context.Context, f File) []doctor.Finding {
	return system.Examine(ctx, f)
}
