package upgrades

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/federation/fleet"
)

// The functions for users, and those that nodes call on their behalf.
const (
	functionStart  = "upgrade_fleet"
	functionStatus = "upgrade_status"
	functionStop   = "stop_upgrade"

	functionCheck   = "check_release"
	functionReceive = "receive_release"
	functionForward = "forward_release"
	functionInstall = "install_release"
)

const variableProblem = "upgrade_problem"

// The states of a site in a roll-out.
const (
	statePending    = "pending" // it has not been asked yet
	stateReady      = "ready"
	stateSending    = "sending"
	stateTrial      = "trial"
	stateUpgraded   = "upgraded"
	stateRefused    = "refused"
	stateRolledBack = "rolled-back"
	stateMissing    = "missing"
)

func text(name, description string) model.Field {
	return model.Field{Name: name, Type: model.TypeString, Description: description}
}

func number(name, description string) model.Field {
	return model.Field{Name: name, Type: model.TypeInt64, Description: description}
}

func optional(f model.Field) model.Field {
	f.Optional = true
	return f
}

var (
	signedFields = []model.Field{text("manifest", "The content of manifest.json."), text("signature", "The content of manifest.json.minisig.")}
	offerFields  = slices.Concat(signedFields, []model.Field{text("rollout", "Identifies the roll-out, which gets one trial.")})
	answerFields = []model.Field{
		text("state", "ready, trial, upgraded, refused or rolled-back."), text("detail", "The cause."), text("platform", "The node's platform."),
	}
	fileFields     = []model.Field{text("sha256", "The checksum of the compressed program."), number("size", "Its size in bytes.")}
	receivedFields = []model.Field{number("received", "How many bytes of it the receiver has.")}
)

// SystemVariables are added to /system.
var SystemVariables = []model.Variable{{
	Name: variableProblem, Type: model.TypeString, Description: "Why a roll-out has stopped, or the downloaded version is not used; empty otherwise.",
}}

const settingRelay = "relay_upgrades"

// SystemSettings are added to /system.
var SystemSettings = []model.Setting{model.Option(settingRelay, model.Plain, model.Bool(true), "Whether the node stores and passes on upgrades for the sites below it, even if it has no key for upgrades itself.").AtItsNode()}

// SystemFunctions are added to /system.
var SystemFunctions = []model.Function{
	{
		Name: functionStart, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Rolls out a release to the nodes below. Upload its programs with receive_release first.",
		Parameters: slices.Concat(signedFields, []model.Field{
			optional(text("sites", "Patterns of the paths where sites are mounted, separated by commas; by default all.")),
			optional(text("site_tags", "Only sites whose tags match, like ring=canary.")),
			optional(number("first", "How many sites of each platform go first; by default 3.")),
		}),
		Results: []model.Field{text("version", "The release's version."), number("sites", "How many sites match now.")},
	},
	{
		Name: functionStatus, Right: model.RightView, Local: true, Idempotent: true, Description: "Shows the latest roll-out at the sites that you may see.",
		Parameters: []model.Field{fleet.OffsetField},
		Results: []model.Field{
			{Name: "sites", Type: model.TypeTable, Description: "site, node, version, state and detail."}, fleet.NextField,
			text("version", "The release's version; empty if there is no roll-out."), text("stopped", "Why it has stopped; empty while it runs."),
		},
	},
	{Name: functionStop, Right: model.RightAdminister, Local: true, Idempotent: true, Description: "Stops the roll-out, and ends its alert. Trials go on."},
	{
		Name: functionCheck, Right: model.RightConfigure, Idempotent: true, Description: "Says whether this node would install a release.",
		Parameters: offerFields, Results: answerFields,
	},
	{
		Name: functionReceive, Right: model.RightConfigure, Idempotent: true, Description: "Stores a chunk of a release's compressed program.",
		Parameters: slices.Concat(fileFields, []model.Field{
			optional(number("offset", "Where the chunk begins. It is ignored unless that is what the node has received.")),
			{Name: "chunk", Type: model.TypeBytes, Optional: true, Description: "At most 256 KiB."},
		}),
		Results: receivedFields,
	},
	{
		Name: functionForward, Right: model.RightConfigure, Idempotent: true, Description: "Sends a stored program to a node below, for some seconds.",
		Parameters: slices.Concat(fileFields, []model.Field{text("to", "The path of that node's /system.")}), Results: receivedFields,
	},
	{
		Name: functionInstall, Right: model.RightConfigure, Idempotent: true, Description: "Restarts this node with a release that it has received, on trial.",
		Parameters: offerFields, Results: answerFields,
	},
}

// Unaudited are the functions that a roll-out calls many times for each site.
var Unaudited = map[string]bool{functionCheck: true, functionReceive: true, functionForward: true}
