package controller

import (
	"slices"

	"banyan/model"
	"banyan/proto"
)

// A context keeps the behaviour of an earlier release through a schema with other defaults, and not
// through stored settings. A cluster member of that release refuses to lead with a setting that it
// does not know, and a settings file from before the upgrade would reset one.

// earlierSchema encodes the schema with Defaults030 or Defaults040, or returns nil if there are none.
func (d *Declaration) earlierSchema() (*model.Schema, error) {
	defaults := d.Defaults030
	if len(d.Defaults040) > 0 {
		defaults = d.Defaults040
	}
	if len(defaults) == 0 {
		return nil, nil
	}

	schema := d.Schema
	schema.Settings = slices.Clone(schema.Settings)
	for name, value := range defaults {
		schema.Settings[schema.SettingIndex(name)].Default = value
	}
	return proto.NewSchema(schema)
}

// SchemaAfter returns the schema that this version gives a context which has the schema stored.
func (k Kind) SchemaAfter(stored *model.Schema, origin Origin) *model.Schema {
	if k.Earlier == nil || origin != Origin030 && !k.anyOrigin {
		return k.Schema
	}

	for i := range k.Earlier.Settings {
		earlier := &k.Earlier.Settings[i]
		if earlier.Default.Equal(k.Schema.Settings[i].Default) {
			continue
		}
		if at := stored.SettingIndex(earlier.Name); at < 0 || stored.Settings[at].Default.Equal(earlier.Default) {
			return k.Earlier
		}
	}
	return k.Schema
}
