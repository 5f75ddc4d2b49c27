package settingsfile

import (
	"encoding/json"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"
)

// StateReader assembles the parts of an export.
type StateReader struct {
	State *State
	kinds map[uint32]*Kind
}

// NewStateReader returns a reader with an empty state.
func NewStateReader() *StateReader {
	return &StateReader{State: &State{Kinds: map[string]*Kind{}, Contexts: map[model.Path]*Context{}}, kinds: map[uint32]*Kind{}}
}

// Add adds the next part to the state.
func (r *StateReader) Add(part *apiv1.ExportResponse) error {
	for _, k := range part.GetKinds() {
		kind, err := kindOfExport(k)
		if err != nil {
			return err
		}
		r.kinds[k.GetKey()] = kind
		if _, known := r.State.Kinds[kind.Name]; !known { // the node's own kinds take precedence
			r.State.Kinds[kind.Name] = kind
		}
	}
	for _, c := range part.GetContexts() {
		decoded, err := r.context(c)
		if err != nil {
			return err
		}
		r.State.Contexts[decoded.Path] = decoded
	}
	r.State.Node = part.GetNode()
	r.State.Change = part.GetChange()
	return nil
}

func kindOfExport(k *apiv1.ExportKind) (*Kind, error) {
	kind := &Kind{Name: k.GetName(), Creatable: k.GetCreatable(), Whole: k.GetWhole()}
	for _, s := range k.GetSettings() {
		t, err := model.ParseType(s.GetType())
		if err != nil {
			return nil, err
		}
		setting := Setting{Name: s.GetName(), Type: t, Secret: s.GetSecret(), Local: s.GetLocal()}
		if s.GetDefault() != nil {
			if setting.Default, err = TypedValue(t, s.GetDefault()); err != nil {
				return nil, err
			}
		}
		kind.Settings = append(kind.Settings, setting)
	}
	return kind, nil
}

func (r *StateReader) context(c *apiv1.ExportContext) (*Context, error) {
	path, err := model.ParsePath(c.GetPath())
	if err != nil {
		return nil, err
	}
	revision, err := model.ParsePosition(c.GetRevision())
	if err != nil {
		return nil, err
	}
	kind := r.kinds[c.GetKind()]
	if kind == nil {
		return nil, model.Errorf(model.KindCorrupt, "the node sent %s before its kind", path)
	}
	decoded := &Context{
		Path: path, Kind: kind, Label: c.GetLabel(), Usual: c.GetUsualLabel(), Revision: revision, Owner: strings.Join(c.GetVia(), " > "),
		Values: map[string]model.Value{}, Secrets: map[string]bool{}, Fixed: c.GetFixed(), Found: c.GetFound(), Tags: c.GetTags(),
		Kept: c.GetKept(),
	}
	for _, name := range c.GetSecrets() {
		decoded.Secrets[name] = true
	}
	for i := range kind.Settings {
		s := &kind.Settings[i]
		value, set := c.GetSettings()[s.Name]
		if !set {
			continue
		}
		if decoded.Values[s.Name], err = TypedValue(s.Type, value); err != nil {
			return nil, err
		}
	}
	return decoded, nil
}

// TypedValue decodes a value from the JSON form that the API uses.
func TypedValue(t model.Type, value interface{ MarshalJSON() ([]byte, error) }) (model.Value, error) {
	raw, err := json.Marshal(value)
	if err != nil {
		return model.Value{}, err
	}
	return model.DecodeJSON(t, raw)
}
