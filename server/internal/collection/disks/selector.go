package disks

import (
	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/tree"
)

// selector tells disks from the memory, images and duplicates that are in the same tables. The check
// named filesystem does that already, so this uses its conditions, whether or not it is enabled.
type selector struct {
	tree   *tree.Tree
	parsed map[string]*condition.OnValue
}

func (s *selector) selects(row *tree.Context, checks []profiles.DeviceCheck) (bool, error) {
	for i := range checks {
		c := &checks[i]
		if c.Name != "filesystem" || c.Variable != variableUsed || c.Table != row.Path.Parent().Base() {
			continue
		}
		selected, err := s.holds(c.Where, row, true)
		if err != nil || !selected {
			return false, err
		}
		suspended, err := s.holds(c.Unless, row, false)
		return !suspended, err
	}
	return false, nil
}

// holds evaluates a condition as checks do: what the device does not have is null.
func (s *selector) holds(text string, row *tree.Context, ifEmpty bool) (bool, error) {
	if text == "" {
		return ifEmpty, nil
	}
	if s.parsed[text] == nil {
		parsed, err := condition.ParseCheck(text)
		if err != nil {
			return false, err
		}
		s.parsed[text] = parsed
	}

	used, _ := s.tree.Read(model.Address{Path: row.Path, Name: variableUsed})
	in := &condition.Input{Value: used.Sample.Value, Path: row.Path, Kind: row.Schema.Kind, Vars: map[string]model.Value{}}
	for _, name := range s.parsed[text].Vars {
		switch r, exists := s.tree.Read(model.Address{Path: row.Path, Name: name}); {
		case !exists, r.Sample.Quality.Reason == model.ReasonUnsupported:
			in.Vars[name] = model.Value{}
		case r.Sample.Quality.Level == model.Good:
			in.Vars[name] = r.Sample.Value
		}
	}
	return s.parsed[text].Holds(in)
}
