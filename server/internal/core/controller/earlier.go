package controller

import (
	"slices"

	"banyan/model"
	"banyan/proto"
)

// A context keeps the behaviour of an earlier release by having a schema with the old defaults.
// Storing the old values as settings would not work: a cluster member of that release refuses to
// lead with a setting that it does not know, and applying a settings file from before the upgrade
// would reset them.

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
			if !slices.Contains(k.changedDefaults, name) {
				k.changedDefaults = append(k.changedDefaults, name)
			}
		}

		encoded, err := proto.NewSchema(schema)
		if err != nil {
			return err
		}
		k.earlier = append(k.earlier, encoded)
		k.Earlier = k.earlier[0]
	}
	return nil
}

// SchemaFor returns this version's schema for a context whose stored schema is given. It picks the
// oldest variant that leaves all of the context's defaults unchanged.
func (k Kind) SchemaFor(stored *model.Schema) *model.Schema {
	for _, earlier := range k.earlier {
		differs := func(name string) bool {
			at := stored.SettingIndex(name)
			return at >= 0 && !stored.Settings[at].Default.Equal(earlier.Settings[earlier.SettingIndex(name)].Default)
		}
		if !slices.ContainsFunc(k.changedDefaults, differs) {
			return earlier
		}
	}
	return k.Schema
}

// IsEarlier reports whether a schema is that of the kind with earlier defaults.
func (k Kind) IsEarlier(s *model.Schema) bool {
	return slices.ContainsFunc(k.earlier, func(earlier *model.Schema) bool { return earlier.Hash == s.Hash })
}

// ChangedDefaults names the settings whose earlier defaults a context can keep. The caller must not
// change the list.
func (k Kind) ChangedDefaults() []string { return k.changedDefaults }
