package history

import (
	"cmp"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
)

const kindUnit = "history-unit"

var unitSchema = model.Schema{
	Kind: kindUnit, Description: "Which unit the past values of some variables really had. Reads convert them from it; nothing stored is changed.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "past values are no longer converted by it",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: unitForm,
	Settings: []model.Setting{
		model.Option("paths", model.HoldsPaths, model.String(""), "Patterns of this node's own contexts, separated by commas."),
		model.Option("variables", model.Plain, model.String(""), "Names of variables, separated by commas; * stands for any text."),
		model.Option("unit", model.Plain, model.String(""), "The unit that the values had, like Wh."),
		model.Option("recorded_as", model.Plain, model.String(""), "Only the values that were recorded with this unit, or none for those without one. Empty for all."),
		model.EmptyOption("since", model.Plain, model.TypeTime, "Only the values from this time on."),
		model.EmptyOption("until", model.Plain, model.TypeTime, "Only the values before this time."),
	},
}

// pastUnit holds the settings of a history-unit.
type pastUnit struct {
	archive.Declaration
	selection
}

func pastUnitOf(setting func(string) model.Value) (u pastUnit, err error) {
	recorded := setting("recorded_as").Text()
	u.Declaration = archive.Declaration{Unit: setting("unit").Text(), RecordedAs: cmp.Or(recorded, disk.AnyUnit)}
	if recorded == "none" {
		u.RecordedAs = ""
	}
	u.From = max(0, int64(setting("since").Time())/1e6)
	u.Until = cmp.Or(int64(setting("until").Time())/1e6, maxTime)

	switch u.selection, err = selectionOf(setting); {
	case err != nil:
		return u, err
	case u.Unit == "":
		return u, model.Errorf(model.KindInvalid, "unit must say which unit the values had, like Wh")
	case u.RecordedAs == disk.AnyUnit && u.Until == maxTime:
		return u, model.Errorf(model.KindInvalid, "give until or recorded_as, so that new values keep their unit")
	case u.From >= u.Until:
		return u, model.Errorf(model.KindInvalid, "since must be before until")
	}
	return u, nil
}

// pastUnits are in the order of their names.
type pastUnits []pastUnit

// lookup returns the function for archive.Settings.UnitsOf.
func (all pastUnits) lookup() func(archive.Key) []archive.Declaration {
	if len(all) == 0 {
		return nil
	}
	return all.declarations
}

func (all pastUnits) declarations(key archive.Key) (found []archive.Declaration) {
	for i := range all {
		if codec.OtherType(key.Type) != model.TypeNone && all[i].matches(key.Address, key.Kind) {
			found = append(found, all[i].Declaration)
		}
	}
	return found
}
