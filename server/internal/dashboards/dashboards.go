// Package dashboards provides the kinds dashboard and site-plan, and validates what is stored in
// them. It does not read any values: the console does that, with the rights of whoever looks.
package dashboards

import (
	"bytes"
	"context"
	"image"
	"image/jpeg"
	"image/png"
	"time"

	"banyan/model"
	"banyan/server/internal/controller"
)

const (
	settingWidgets = "widgets"
	settingRange   = "range"
	settingImage   = "image"

	minRange = time.Minute
	maxRange = 366 * 24 * time.Hour

	maxImageBytes = 512 << 10
	// maxImageSide bounds the memory that a browser needs to decode a plan: 64 MiB.
	maxImageSide = 4096
)

var dashboardSchema = model.Schema{
	Kind: "dashboard", Description: "A grid of widgets in the console. Each viewer sees the values that their own rights allow.",
	Settings: []model.Setting{
		{Name: "description", Type: model.TypeString, Right: model.RightConfigure, Description: "What it is for, in a sentence."},
		{Name: settingRange, Type: model.TypeDuration, Default: model.Duration(6 * time.Hour), Right: model.RightConfigure, Description: "How far back its charts reach when it is opened."},
		{Name: settingWidgets, Type: model.TypeString, Default: model.String("[]"), Right: model.RightConfigure, Description: "The widgets as a JSON list. Paths are those of the node that stores the dashboard."},
	},
}

var planSchema = model.Schema{
	Kind: "site-plan", Description: "A floor plan or diagram on which a dashboard places values.",
	Settings: []model.Setting{
		{Name: settingImage, Type: model.TypeBytes, Right: model.RightConfigure, Description: "A PNG or JPEG file of at most 512 KiB."},
	},
}

// Config is what the module uses.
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

// Check refuses widgets that the console could not draw. What they name need not exist yet.
func (d dashboard) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if span := p.After(settingRange).Duration(); span < minRange || span > maxRange {
		return &model.Error{Kind: model.KindInvalid, Name: settingRange, Detail: "the range must be between 1m and 366d"}
	}
	if _, err := parseWidgets(p.After(settingWidgets).Text(), d.cfg.CheckQuery); err != nil {
		return &model.Error{Kind: model.KindInvalid, Name: settingWidgets, Detail: err.Error()}
	}
	return nil
}

type plan struct{ controller.Passive }

// Check admits raster images only: SVG could carry scripts.
func (plan) Check(_ context.Context, p *controller.Proposal) error {
	file := p.After(settingImage).Bytes()
	if p.Op == controller.OpRemove || len(file) == 0 {
		return nil
	}
	invalid := func(detail string) error {
		return &model.Error{Kind: model.KindInvalid, Name: settingImage, Detail: detail, Remedy: "upload it in the console, which converts and scales it"}
	}
	if len(file) > maxImageBytes {
		return invalid("the image is larger than 512 KiB")
	}
	size, err := decodeSize(file)
	if err != nil {
		return invalid("the file is not a PNG or JPEG image")
	}
	if max(size.Width, size.Height) > maxImageSide {
		return invalid("the image is wider or higher than 4,096 pixels")
	}
	return nil
}

func decodeSize(file []byte) (image.Config, error) {
	if size, err := png.DecodeConfig(bytes.NewReader(file)); err == nil {
		return size, nil
	}
	return jpeg.DecodeConfig(bytes.NewReader(file))
}
