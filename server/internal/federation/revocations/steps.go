package revocations

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/federation/links"
)

// step is a change to one context of a restored node.
type step struct {
	ID       model.ContextID   `json:"id,omitzero"` // zero to create the context
	Path     model.Path        `json:"path"`
	Kind     string            `json:"kind"`
	Remove   bool              `json:"remove,omitempty"`
	Settings map[string][]byte `json:"settings,omitempty"`
	Records  map[string][]byte `json:"records,omitempty"` // by space; an empty one is deleted
	Stop     *runas.Stop       `json:"stop,omitempty"`    // if set, it is all that the step does
}

// stepsBetween returns what turns the access of one state into that of later ones, which are in the order
// of time. Credentials that were added later stay lost, like all other changes.
func stepsBetween(before state, later ...state) []step {
	var steps []step
	roles := map[string]bool{} // that the remaining users have
	for key, e := range before {
		if e.Stop != nil { // it lasts
			continue
		}
		s := e.stepTo(key, later)
		if s.Remove || len(s.Settings)+len(s.Records) > 0 {
			steps = append(steps, s)
		}
		if changed, has := s.Settings[auth.SettingRoles]; has {
			value, _ := decode(changed) // it was encoded by this package
			for _, role := range controller.SplitList(value.Text()) {
				roles[role] = true
			}
		}
	}

	// A new role, foreign user or stop can take rights away.
	added := state{}
	for _, after := range later {
		for key, e := range after {
			restricts := e.Kind == controller.KindForeign || e.Kind == controller.KindRole && roles[e.Path.Base()]
			if before[key] == nil && (restricts || e.Stop != nil) {
				added[key] = e
			}
		}
	}
	for _, e := range added {
		steps = append(steps, step{Path: e.Path, Kind: e.Kind, Settings: e.Settings, Stop: e.Stop})
	}

	slices.SortFunc(steps, func(a, b step) int { return cmp.Compare(a.Path.String(), b.Path.String()) })
	return steps
}

// stepTo returns the step for one entry. What any of the later states has changed stays changed.
func (e *entry) stepTo(key string, later []state) step {
	s := step{ID: e.ID, Path: e.Path, Kind: e.Kind, Settings: map[string][]byte{}, Records: map[string][]byte{}}
	for _, after := range later {
		now := after[key]
		switch {
		case now == nil && e.Kind == controller.KindLink: // mounts and exports name it
			return step{ID: e.ID, Path: e.Path, Kind: e.Kind, Settings: map[string][]byte{links.SettingRevoked: encode(model.Bool(true))}}
		case now == nil:
			return step{ID: e.ID, Path: e.Path, Kind: e.Kind, Remove: true}
		}

		for name, value := range now.Settings {
			enablesLink := e.Kind == controller.KindLink && name == auth.SettingEnabled && !now.isDisabled() // it may have needed an approval
			if !bytes.Equal(value, e.Settings[name]) && !enablesLink {
				s.Settings[name] = value
			}
		}
		for _, space := range slices.Concat(slices.Collect(maps.Keys(e.Records)), slices.Collect(maps.Keys(now.Records))) {
			if !bytes.Equal(now.Records[space].Digest, e.Records[space].Digest) {
				s.Records[space] = now.Records[space].Value
			}
		}
	}
	return s
}

// what describes a step without any value.
func (s *step) what() string {
	switch {
	case s.Stop != nil:
		return "definitions stopped"
	case s.Remove:
		return "removed"
	case s.ID.IsZero():
		return "created"
	case s.Settings[links.SettingRevoked] != nil:
		return "revoked"
	case s.Records[auth.HeldSpace] != nil && len(s.Settings)+len(s.Records) == 1:
		return "held"
	}
	return "changed " + strings.Join(slices.Concat(slices.Sorted(maps.Keys(s.Settings)), slices.Sorted(maps.Keys(s.Records))), ", ")
}
