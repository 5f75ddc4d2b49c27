package receiver

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/store"
	"banyan/tree"
)

// shape holds the metadata that determines the schema of a series. Metadata reaches upstream nodes
// as part of that schema.
type shape struct {
	metric, unit, standard, typ, help string
	deltas                            bool
}

func shapeOf(key wire.Key, unit string, m *wire.Metric) shape {
	s := shape{metric: key.Name(), unit: printable(unit, 32), standard: m.StandardOf(key)}
	if m != nil {
		s.typ = m.Type
		s.help = printable(m.Help, wire.MaxHelpBytes)
	}
	return s
}

func (s shape) schema() model.Schema {
	variable := model.Variable{Name: wire.VariableName(s.metric), Type: model.TypeFloat64, Unit: s.unit, Description: cmp.Or(s.help, "As it was pushed.")}
	settings := append(devices.SeriesSettings(s.metric, s.typ), model.Setting{
		Name: history.SettingSent, Type: model.TypeString, Right: model.RightConfigure, Description: "Its labels as they were sent, if that differs.",
	})
	if s.standard != "" {
		settings = append(settings,
			model.Setting{Name: history.SettingStandard, Type: model.TypeString, Default: model.String(s.standard), Right: model.RightConfigure, Description: "Its metric's standard name."},
			model.Setting{Name: settingSender, Type: model.TypeString, Right: model.RightConfigure, Description: "Identifies the process that first sent it."},
			model.Setting{Name: history.SettingTwins, Type: model.TypeString, Right: model.RightConfigure, Description: "The series that have its samples from when standard_names was off."},
		)
	}
	if s.deltas {
		settings = append(settings, model.Setting{Name: settingDeltas, Type: model.TypeInt64, Right: model.RightConfigure, Description: "Identifies the process whose deltas it adds up."})
	}
	return model.Schema{Kind: archive.KindReceived, Description: "A series that is pushed to a metrics-receiver.", Settings: settings, Variables: []model.Variable{variable}}
}

// schemas holds the schemas that were added to one commit so far.
type schemas map[shape]*model.Schema

// put appends the schema of a shape to changes, unless it was appended before.
func (all schemas) put(changes []store.Change, s shape) (_ []store.Change, err error) {
	if all[s] != nil {
		return changes, nil
	}
	all[s], err = proto.NewSchema(s.schema())
	return append(changes, store.PutSchema{Schema: all[s]}), err
}

// metadataOf returns what is known about a new series, or nil.
func (x *index) metadataOf(key wire.Key) *wire.Metric {
	return cmp.Or(x.namings[key].Metric(), familyOf(x.families, key.Name()))
}

// familyOf returns the metadata of the family that a metric belongs to, or nil.
func familyOf(families map[string]*wire.Metric, name string) *wire.Metric {
	name = buckets.QueryName(name)
	at := strings.LastIndexByte(name, '_')
	if m := families[name]; m != nil || at < 0 {
		return m
	}
	if m := families[name[:at]]; m != nil && slices.Contains(suffixes[m.Type], name[at:]) {
		return m
	}
	return nil
}

// suffixes lists the endings of the series that belong to a family of each type.
var suffixes = map[string][]string{
	"counter": {"_total"}, "info": {"_info"}, "histogram": {"_bucket", "_sum", "_count"}, "summary": {"_sum", "_count"},
}

// learnFamilies stores the metadata of remote write, which arrives separately from the samples. The
// first metadata of a family wins, so that senders that disagree cause no commits. It is enough to
// store the metadata with one series of each metric.
func (x *index) learnFamilies(ctx context.Context, receiver *tree.Context, sent []wire.Metric) error {
	if len(sent) == 0 || !optionsOf(receiver).Standard {
		return nil
	}
	learned := map[string]*wire.Metric{}
	for _, m := range sent {
		if x.families[m.Name] == nil && len(x.families)+len(learned) < wire.MaxFamilies {
			learned[m.Name] = &m
		}
	}
	if len(learned) == 0 {
		return nil
	}

	chosen := map[string]wire.Key{}
	for key, s := range x.series {
		if name := key.Name(); s.active && s.standard == "" && familyOf(learned, name) != nil {
			chosen[name] = max(chosen[name], key)
		}
	}
	described := map[wire.Key]*wire.Metric{}
	for name, key := range chosen {
		if m := familyOf(learned, name); !x.isDescribedAs(key, m) {
			described[key] = m
		}
	}
	if err := x.describe(ctx, receiver, described); err != nil {
		return err
	}

	maps.Copy(learned, x.families)
	x.families = learned
	return nil
}

func (x *index) isDescribedAs(key wire.Key, m *wire.Metric) bool {
	s := x.series[key]
	c, exists := x.cfg.Tree.Lookup(s.key.Path)
	wanted, err := proto.NewSchema(shapeOf(key, s.unit, m).schema())
	return exists && err == nil && c.Schema.Hash == wanted.Hash
}

// describe changes the metadata of stored series. Their paths, variables, labels and samples stay.
func (x *index) describe(ctx context.Context, receiver *tree.Context, described map[wire.Key]*wire.Metric) error {
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(described)), perCommit) {
		var changes []store.Change
		stored := schemas{}
		for _, key := range keys {
			s := x.series[key]
			shape := shapeOf(key, s.unit, described[key])
			shape.deltas = s.deltaSender != 0
			var err error
			if changes, err = stored.put(changes, shape); err != nil {
				return err
			}
			changes = append(changes, store.Rebind{Target: store.ByID(s.key.Context), Schema: stored[shape].Hash})
			if shape.deltas {
				changes = append(changes, store.Set{Target: store.ByID(s.key.Context), Settings: []store.Setting{deltasSetting(s.deltaSender)}})
			}
		}
		if err := x.commit(ctx, receiver, changes); err != nil {
			x.series = nil // the commit may have been made
			return err
		}

		var live tree.Batch // the change of schema has reset the live values
		for _, key := range keys {
			s := x.series[key]
			if c, exists := x.cfg.Tree.Lookup(s.key.Path); exists {
				s.slot = c.Slots.First
				s.standard = history.StandardName(c.Schema)
				live.Add(s.slot, s.latest)
			}
		}
		x.cfg.Tree.Publish(&live)
	}
	return nil
}
