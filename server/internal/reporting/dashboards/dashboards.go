// Package dashboards provides the kinds dashboard and site-plan, and validates what is stored in
// them. It does not read any values: the console does that, with the viewer's rights.
package dashboards

import (
	"context"
	"time"

	"banyan/internal/picture"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

const (
	settingWidgets   = "widgets"
	settingVariables = "variables"
	settingRange     = "range"
	settingImage     = picture.Setting

	minRange = time.Minute
	maxRange = 366 * 24 * time.Hour
)

var dashboardSchema = model.Schema{
	Kind: "dashboard", Description: "A grid of widgets in the console. Each viewer sees the values that their own rights allow.",
	Traits: model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed},
	Form: model.Form{
		{Setting: "description", Basic: true},
		{Setting: "range", Basic: true, Min: "1m", Max: "366d"},
		{Setting: "widgets", Syntax: model.SyntaxLines},
		{Setting: "variables", Syntax: model.SyntaxLines},
	},
	Settings: []model.Setting{
		model.TextOption("description", model.Plain, "What it is for, in a sentence."),
		model.Option(settingRange, model.Plain, model.Duration(6*time.Hour), "How far back its charts reach when it is opened."),
		model.Option(settingWidgets, model.HoldsCode, model.String("[]"), "The widgets as a JSON list. Paths are those of the node that stores the dashboard."),
		model.Option(settingVariables, model.HoldsCode, model.String("[]"), "The contexts that a viewer picks, as a JSON list of names and patterns. Widgets refer to one as ${name}."),
	},
}

var planSchema = model.Schema{
	Kind: picture.Kind, Description: "A floor plan or diagram on which a dashboard places values.",
	Traits: model.Traits{Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsNothing, Tenants: model.Allowed, Displays: model.ShowsAll, Undo: model.Allowed},
	Settings: []model.Setting{
		model.EmptyOption(settingImage, model.Plain, model.TypeBytes, "An SVG, PNG or JPEG file of at most 512 KiB. SVG is stored sanitised."),
	},
}

// Config holds the dependencies of the module.
type Config struct {
	// CheckQuery parses PromQL and returns the type of its result.
	CheckQuery func(text string) (string, error)
}

// Module registers the kinds and the default folder. Both kinds may live in any folder.
func Module(cfg Config) controller.Module {
	return controller.Module{
		Name: "dashboards",
		Kinds: []controller.Declaration{
			{Schema: dashboardSchema, Kind: controller.Kind{Controller: dashboard{cfg: cfg}, Movable: true}},
			{Schema: planSchema, Kind: controller.Kind{Controller: plan{}, Movable: true}},
		},
		Roots: []controller.Root{{Path: model.MustPath("/dashboards"), Label: "Dashboards"}},
	}
}

type dashboard struct {
	controller.Passive
	cfg Config
}

// Check refuses widgets that the console could not draw. The paths in them need not exist yet.
func (d dashboard) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if span := p.After(settingRange).Duration(); span < minRange || span > maxRange {
		return &model.Error{Kind: model.KindInvalid, Name: settingRange, Detail: "the range must be between 1m and 366d"}
	}
	variables, err := parseVariables(p.After(settingVariables).Text())
	if err != nil {
		return &model.Error{Kind: model.KindInvalid, Name: settingVariables, Detail: err.Error()}
	}
	if _, err := parseWidgets(p.After(settingWidgets).Text(), variables, d.cfg.CheckQuery); err != nil {
		return &model.Error{Kind: model.KindInvalid, Name: settingWidgets, Detail: err.Error()}
	}
	return nil
}

type plan struct{ controller.Passive }

// Check admits raster images as they are, and replaces an SVG file with its sanitised form.
func (plan) Check(_ context.Context, p *controller.Proposal) error {
	for i, s := range p.Settings {
		if s.Name != settingImage || len(s.Value.Bytes()) == 0 {
			continue
		}
		file, err := picture.Stored(s.Value.Bytes())
		if err != nil {
			return &model.Error{Kind: model.KindInvalid, Name: settingImage, Detail: err.Error(), Remedy: "correct the drawing, or upload it as PNG in the console, which scales it"}
		}
		p.Settings[i].Value = model.Bytes(file)
	}
	return nil
}
