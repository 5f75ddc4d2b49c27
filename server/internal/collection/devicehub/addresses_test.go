package devicehub

import (
	"testing"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

func TestStoredAddressHindersNoChange(t *testing.T) {
	short := model.Argument{Name: "host", Value: model.String("127.1")}
	stored := devices.Settings{short.Name: short.Value}
	for name, c := range map[string]struct {
		given    model.Argument
		stored   devices.Settings
		accepted bool
	}{
		"new":             {short, nil, false},
		"changed":         {model.Argument{Name: "host", Value: model.String("127.2")}, stored, false},
		"given again":     {short, stored, true},
		"another setting": {model.Argument{Name: "body", Value: model.String("1.2")}, stored, true},
	} {
		err := checkNewAddresses(&controller.Proposal{Settings: []model.Argument{c.given}}, c.stored)
		if (err == nil) != c.accepted {
			t.Errorf("%s: %v", name, err)
		}
	}
}
