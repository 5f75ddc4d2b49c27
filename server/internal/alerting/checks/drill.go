package checks

import (
	"context"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/tree"
)

// The lengths of a drill.
const (
	minDrill     = 10 * time.Second
	defaultDrill = 2 * time.Minute
	maxDrill     = 4 * time.Hour
)

var drillSetting = model.Option("allow_drills", model.Risk, model.Bool(true), "Whether operators may start drills of these devices.")

// drillFunction is a function of /checks because a right on a device extends to those functions.
var drillFunction = model.Function{
	Name: "drill", Right: model.RightOperate, Description: "Raises a marked test alert that takes the routes of a device's failure, and ends by itself.",
	Parameters: []model.Field{
		{Name: parameterPath, Type: model.TypeRef, Description: "The device."},
		{Name: "for", Type: model.TypeDuration, Optional: true, Description: "How long it lasts, 10s to 4h. The default is 2m."},
		{Name: "cut_off", Type: model.TypeBool, Optional: true, Description: "Supposes that the device's node is cut off: only its own routes take the drill, also those on standby."},
	},
	Results: []model.Field{
		{Name: "id", Type: model.TypeString, Description: "The ID of the test alert, whose explanation lists the deliveries."},
		{Name: "warning", Type: model.TypeString, Description: "Says so if a limit of the device is blind; otherwise empty."},
	},
}

// drill validates a call of drillFunction and starts the drill.
func (s *Service) drill(ctx context.Context, at *tree.Context, by access.Principal, path model.Path, asked model.Value, cutOff bool) ([]model.Argument, error) {
	if err := mayBelow(s.cfg.Tree, s.cfg.Router.Decider(), by, path, model.RightOperate); err != nil {
		return nil, err
	}
	length := defaultDrill
	if !asked.IsNone() {
		length = asked.Duration()
	}

	switch device, there := s.cfg.Tree.Lookup(path); {
	case !there || !s.cfg.Kinds.IsDevice(device.Schema.Kind):
		return nil, invalid.Input("name one device, like /devices/pump", "a drill needs a device")
	case length < minDrill || length > maxDrill:
		return nil, invalid.Input("use 10s to 4h", "a drill cannot last %s", length)
	case device.SettingNamed(settingEnabled).Equal(model.Bool(false)):
		return nil, &model.Error{Kind: model.KindConflict, Detail: "the device is disabled, so its failure would raise no alert", Remedy: "enable it"}
	case !at.SettingNamed(drillSetting.Name).Bool():
		return nil, &model.Error{Kind: model.KindConflict, Detail: "drills are switched off", Remedy: "set allow_drills of /checks at the device's node"}
	}

	id, warning, err := s.cfg.Engine().StartDrill(ctx, path, length, cutOff, by)
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "id", Value: model.String(id)}, {Name: "warning", Value: model.String(warning)}}, nil
}
