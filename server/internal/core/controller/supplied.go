package controller

import (
	"maps"
	"slices"

	"banyan/internal/schedule"
	"banyan/model"
	"banyan/tree"
)

// Supplier returns the value to store for a setting that a proposal would leave without one. If it returns
// no value, the setting stays unset.
type Supplier func(*Proposal) model.Value

// Supply adds the values of Kind.Supplies to a proposal to create or change a context.
func (k *Kind) Supply(p *Proposal) {
	for _, name := range slices.Sorted(maps.Keys(k.Supplies)) {
		given, _ := p.Given(name)
		isUnset := p.After(name).IsNone() || given.Equal(model.String(""))
		if !isUnset {
			continue
		}
		if value := k.Supplies[name](p); !value.IsNone() {
			p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { return a.Name == name })
			p.Settings = append(p.Settings, model.Argument{Name: name, Value: value})
		}
	}
}

// ByOthers supplies nothing. It is for a record of the past that a controller or a command writes, and that a
// settings file must not erase by omitting it.
func ByOthers(*Proposal) model.Value { return model.Value{} }

// NodeZone supplies the name of the node's time zone once a context has the setting that the zone is for,
// or always if that is empty. The name is stored, so that the schedule stays where it is when the machine's
// zone changes, or when a member in another zone leads.
func NodeZone(setting string) Supplier {
	return func(p *Proposal) model.Value {
		if setting != "" && p.After(setting).Text() == "" {
			return model.Value{}
		}
		return model.String(schedule.LocalZoneName())
	}
}

// Stored returns the value that a context stores for a setting, which is none where its default applies.
func Stored(c *tree.Context, setting string) model.Value {
	if at := c.Schema.SettingIndex(setting); at >= 0 && at < len(c.Settings) {
		return c.Settings[at]
	}
	return model.Value{}
}
