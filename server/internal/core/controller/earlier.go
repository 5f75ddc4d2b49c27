package controller

import (
	"slices"

	"banyan/model"
	"banyan/proto"
)

// A context keeps the behaviour of an earlier release through a schema with other defaults, and not
// through stored settings. A cluster member of that release refuses to lead with a setting that it
// does not know, and a settings file from before the upgrade would reset one.

// addEarlier encodes a declared schema once for each set of earlier defaults.
func (k *Kind) addEarlier(declared model.Schema, sets []map[string]model.Value) error {
	for _, defaults := range sets {
		schema := declared
		schema.Settings = slices.Clone(schema.Settings)
		for name, value := range defaults {
			at := schema.SettingIndex(name)
			if at < 0 {
				return model.Errorf(model.KindInternal, "the kind %s lacks the setting %s, whose default has changed", schema.Kind, name)
			}
			schema.Settings[at].Default = value
			if !slices.Contains(k.ChangedDefaults, name) {
				k.ChangedDefaults = append(k.ChangedDefaults, name)
			}
		}

		encoded, err := proto.NewSchema(schema)
		if err != nil {
			return err
		}
		k.Earlier = append(k.Earlier, encoded)
	}
	return nil
}

// SchemaAfter returns the schema that this version gives a context which has the schema stored: the
// oldest one that changes none of its defaults.
func (k Kind) SchemaAfter(stored *model.Schema) *model.Schema {
	for _, earlier := range k.Earlier {
		differs := func(name string) bool {
			at := stored.SettingIndex(name)
			return at >= 0 && !stored.Settings[at].Default.Equal(earlier.Settings[earlier.SettingIndex(name)].Default)
		}
		if !slices.ContainsFunc(k.ChangedDefaults, differs) {
			return earlier
		}
	}
	return k.Schema
}

// IsEarlier reports whether a schema is one of Earlier.
func (k Kind) IsEarlier(s *model.Schema) bool {
	return slices.ContainsFunc(k.Earlier, func(earlier *model.Schema) bool { return earlier.Hash == s.Hash })
}
