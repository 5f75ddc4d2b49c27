package keeper

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/policy"
	"banyan/tree"
)

// The functions by which the incidents API of any tier reaches an incident's node.
const (
	FunctionOpen = "open"
	FunctionAdd  = "add"
	FunctionRun  = "run"
)

const (
	settingRetention = "retention"
	defaultRetention = 90 * 24 * time.Hour
	minRetention     = time.Hour
)

func parameter(name, description string) model.Field {
	return model.Field{Name: name, Type: model.TypeString, Description: description}
}

func optional(name, description string) model.Field {
	return model.Field{Name: name, Type: model.TypeString, Optional: true, Description: description}
}

var folderSchema = model.Schema{
	Kind: access.KindIncidents, Description: "The incidents that live at this node, or in this tenant.",
	Traits:   model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed},
	Settings: []model.Setting{model.Option(settingRetention, model.Retention, model.Duration(defaultRetention), "How long a resolved incident is kept after its last entry; at least 1h.")},
	Functions: []model.Function{{
		Name: FunctionOpen, Right: model.RightOperate, Description: "Opens an incident.",
		Parameters: []model.Field{
			parameter("title", "What is wrong."),
			optional("severity", "By default the highest of the alerts, or error."),
			optional("alerts", "The IDs of open alerts, separated by commas."),
			optional("note", "What is known so far."),
			optional("procedure", "The name or path of a checklist."),
			optional("nonce", "A repeat with the same nonce opens no second incident."),
		},
		Results: []model.Field{parameter("id", "The incident's ID.")},
	}},
}

var writtenByNode = []model.Setting{
	model.TextOption(index.SettingRecord, model.Plain, "Written by the node: its content as JSON."),
	model.TextOption(subjects.SettingAbout, model.Plain, "Written by the node: what a reader must be allowed to see."),
}

// recordTraits are those of incidents and their entries, whose raw records may quote any text.
var recordTraits = model.Traits{
	Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing,
	Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Quoting: []string{"record"},
}

var incidentSchema = model.Schema{
	Kind: access.KindIncident, Description: "An incident. Use the incidents API or banyan incidents to read it and act on it.", Settings: writtenByNode,
	Traits: recordTraits,
	Functions: []model.Function{
		{
			Name: FunctionAdd, Right: model.RightOperate, Idempotent: true, Description: "Adds an entry to the timeline.",
			Parameters: []model.Field{parameter("entry", "As JSON. One with an ID that was seen before is ignored.")},
			Results:    []model.Field{parameter("overruled", "Why it had no effect, or empty.")},
		},
		{
			Name: FunctionRun, Right: model.RightOperate, Description: "Runs a command with the caller's rights, and records it.",
			Parameters: []model.Field{
				parameter("command", "The number of a step, set PATH:NAME VALUE, or call PATH:FUNCTION NAME=VALUE..."),
				optional("note", "Added to the timeline."),
				optional("nonce", "A repeat with the same nonce runs nothing."),
			},
		},
	},
}

var entrySchema = model.Schema{
	Kind: access.KindIncidentEntry, Description: "An entry of an incident's timeline.", Settings: writtenByNode,
	Traits: recordTraits,
}

// Declarations returns the kinds of incidents, policies and procedures.
func (k *Keeper) Declarations() []controller.Declaration {
	always := func(*tree.Context, string) bool { return true }
	return []controller.Declaration{
		{Schema: folderSchema, Kind: controller.Kind{Controller: folders{keeper: k}, Fixed: true}},
		{Schema: incidentSchema, Kind: controller.Kind{Controller: records{keeper: k}, Fixed: true, Whole: true, Implied: always}},
		{Schema: entrySchema, Kind: controller.Kind{Controller: records{keeper: k}, Fixed: true, Implied: always}},
		{Schema: policy.Schema, Kind: controller.Kind{Controller: policies{}, Folder: policy.Root, Implied: runas.Implied}},
		{Schema: policy.ProcedureSchema, Kind: controller.Kind{Controller: procedures{}, Folder: policy.Procedures}},
	}
}

type folders struct {
	controller.Passive
	keeper *Keeper
}

// Check refuses a retention such as 0s, which users may take to mean for ever.
func (folders) Check(_ context.Context, p *controller.Proposal) error {
	if d := p.After(settingRetention).Duration(); d < minRetention {
		return invalid.Setting(settingRetention, "use 1h or more", "%s is too short", d)
	}
	return nil
}

// Call opens an incident.
func (f folders) Call(ctx context.Context, at *tree.Context, _ string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	id, err := f.keeper.open(ctx, by, at.Path, controller.ArgumentsOf(arguments))
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "id", Value: model.String(id)}}, nil
}

type records struct {
	controller.Passive
	keeper *Keeper
}

// Check refuses every change but the removal of their tenant: a timeline only grows.
func (records) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove && p.Along {
		return nil
	}
	return &model.Error{Kind: model.KindUnsupported, Detail: "an incident is written by the node", Remedy: "use banyan incidents"}
}

// Call adds an entry or runs a command, and returns when that is committed.
func (r records) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	given := controller.ArgumentsOf(arguments)
	if function == FunctionRun {
		return nil, r.keeper.run(ctx, by, at.Path, given)
	}

	overruled, err := r.keeper.add(ctx, by, at.Path, given["entry"].Text())
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "overruled", Value: model.String(overruled)}}, nil
}

type policies struct{ controller.Passive }

// Check refuses a policy that cannot work, and records its author.
func (policies) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := isolation.AdmitInFolder(p, policy.Root, maxPoliciesInTenant); err != nil {
		return err
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}
	if _, err := policy.New(p.Path, p.After); err != nil {
		return err
	}

	onlyStops := !slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return a.Name != "enabled" || !a.Value.Equal(model.Bool(false)) })
	if p.Op == controller.OpSet && onlyStops {
		return nil
	}
	return runas.Sign(p)
}

type procedures struct{ controller.Passive }

// Check refuses steps that cannot be read.
func (procedures) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if folder := isolation.FolderFor(p.Tree, p.Path, policy.Procedures); p.Path.Parent() != folder {
		return controller.Misplaced(policy.KindProcedure, folder)
	}
	_, err := policy.ParseSteps(p.After(policy.SettingSteps).Text())
	return err
}
