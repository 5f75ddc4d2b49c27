package correlation

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/processing"
	"banyan/server/internal/events/search"
)

// KindProcessor is the kind of an event processor.
const KindProcessor = "processor"

// Settings of a processor, besides when and pattern.
const (
	settingParse    = "parse"
	settingMatch    = "match"
	settingTable    = "table"
	settingContexts = "contexts"
	settingResolve  = "resolve"
	settingDrop     = "drop"
)

// Variables of a processor.
const (
	variableProcessorState = iota
	variableProcessorDetail
	variableProcessorApplied
	variableProcessorUnread
)

var processorSchema = model.Schema{
	Kind: KindProcessor, Description: "Parses, enriches or drops this node's events before they are stored. Processors run in the order of their paths, and each sees the changes of earlier ones.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNothing, Stops: "events are no longer processed by it",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: processorForm,
	Settings: []model.Setting{
		model.Option(auth.SettingEnabled, model.Plain, model.Bool(true), "Whether the processor is active."),
		model.TextOption(SettingWhen, model.HoldsCode, "CEL condition that selects the events, such as path == \"/devices/syslog\".").ForAdministrators(),
		model.TextOption(settingParse, model.Plain, "Format to parse into fields: "+strings.Join(processing.Formats, ", ")+". Existing fields are not overwritten.").ForAdministrators(),
		model.TextOption(SettingPattern, model.Plain,
			"For regexp, a regular expression whose named groups become fields, such as (?P<user>\\w+). For grok, a pattern such as %{IP:client} %{INT:bytes:int}.").ForAdministrators(),
		model.TextOption(auth.SettingFrom, model.Plain, "The field to parse. Empty means the message.").ForAdministrators(),
		model.EmptyOption(settingTable, model.Plain, model.TypeTable, "Lookup table: the first column has the keys, and the others become fields. It can be entered as CSV, up to 1 MiB.").ForAdministrators(),
		model.TextOption(settingMatch, model.Plain, "The value to look up in `table` or `contexts`: source, name, path, or a field name.").ForAdministrators(),
		model.TextOption(settingContexts, model.HoldsPathList,
			"Context patterns, separated by commas, such as /devices/**. The context whose address equals the `match` value is added as the field context, and its label as the field label.").ForAdministrators(),
		model.TextOption(settingResolve, model.Plain,
			"Where to find an IP address: source, or a field name. Its DNS name is added as the field host once it is cached; events do not wait for the lookup.").ForAdministrators(),
		model.TextOption(search.SettingSource, model.Plain, "The field whose text becomes the event's source.").ForAdministrators(),
		model.TextOption(search.SettingSeverity, model.Plain, "New severity for the event: debug, info, notice, warning, error, critical. Empty leaves it unchanged.").ForAdministrators(),
		model.Option(settingDrop, model.Risk, model.Bool(false), "Whether to discard the event instead of storing it.").ForAdministrators(),
	},
	Variables: []model.Variable{
		variableProcessorState:   {Name: "state", Type: model.TypeString, Description: "active, disabled, stopped (too slow) or failed."},
		variableProcessorDetail:  {Name: "detail", Type: model.TypeString, Description: "Why the processor was stopped or failed."},
		variableProcessorApplied: {Name: "applied", Type: model.TypeInt64, Description: "Events matched since the processor was changed or the node started."},
		variableProcessorUnread:  {Name: "unread", Type: model.TypeInt64, Description: "Matched events that failed to parse."},
	},
}

// processorOf builds a processor from settings. Contexts are looked up in the tree in.
func processorOf(in controller.View, setting func(string) model.Value) (p processing.Processor, err error) {
	p = processing.Processor{
		When: setting(SettingWhen).Text(), Parse: setting(settingParse).Text(), Pattern: setting(SettingPattern).Text(), From: setting(auth.SettingFrom).Text(),
		Key: setting(settingMatch).Text(), Resolve: setting(settingResolve).Text(), Source: setting(search.SettingSource).Text(), Drop: setting(settingDrop).Bool(),
	}
	if p.When == "" {
		return p, &model.Error{Kind: model.KindInvalid, Detail: "a processor needs a condition that selects its events", Remedy: `set when, like when='path == "/devices/syslog"'; true is all`}
	}
	if v := setting(settingTable); !v.IsNone() {
		p.Table = v.Table()
	}
	if patterns := setting(settingContexts).Text(); patterns != "" {
		if p.Table != nil {
			return p, model.Errorf(model.KindInvalid, "a processor looks things up in a table or in contexts, not in both")
		}
		if p.Table, err = addressTable(in, patterns); err != nil {
			return p, err
		}
	}
	if text := setting(search.SettingSeverity).Text(); text != "" {
		p.Severity, err = model.ParseSeverity(text)
	}
	return p, err
}

// processorControl is the controller of processors.
type processorControl struct{ controller.Passive }

// Check refuses an invalid processor. A processor can change or drop the events of any context, so
// even switching or removing one needs the right to configure all of them.
func (processorControl) Check(_ context.Context, p *controller.Proposal) error {
	if !p.Rights.Covers(p.By, model.Everything, model.RightConfigure) {
		return &model.Error{Kind: model.KindDenied, Detail: "a processor can change all events of this node, so it needs configure on /**"}
	}
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := checkBelowRules(p); err != nil {
		return err
	}
	return checkProcessor(p.Tree, p.After)
}

func checkProcessor(in controller.View, setting func(string) model.Value) error {
	spec, err := processorOf(in, setting)
	if err == nil {
		_, err = processing.New(spec, nil)
	}
	return err
}
