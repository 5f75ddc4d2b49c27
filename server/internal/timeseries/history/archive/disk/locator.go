package disk

import (
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/tree"
)

// Locator parses the keys of stored series, and gives the keys of own contexts their current path.
// It caches the last context, so it is fast for consecutive keys of the same context.
type Locator struct {
	Tree interface {
		ByID(model.ContextID) []model.Path
	}
	text  string
	key   Key
	Moved bool // the last context is now at another path than in its key
}

// Context parses the key text of a context, which has the placeholder name "v" and type "bool".
func (l *Locator) Context(text string) (Key, error) {
	if text != l.text {
		key, err := ParseKey(text)
		if err != nil {
			return key, err
		}
		paths := l.Tree.ByID(key.Context)
		if l.Moved = key.Via == "" && len(paths) > 0 && !slices.Contains(paths, key.Path); l.Moved {
			key.Path = paths[0]
		}
		l.text, l.key = text, key
	}
	return l.key, nil
}

// Parse parses the key text of a series.
func (l *Locator) Parse(text string) (Key, error) {
	address, rest, _ := strings.Cut(text, " ")
	kind, rest, _ := strings.Cut(rest, " ")
	typ, rest, _ := strings.Cut(rest, " ")
	path, name, _ := strings.Cut(address, ":")
	key, err := l.Context(strings.TrimSpace(path + ":v " + kind + " bool " + rest))
	key.Name = strings.Clone(name)
	if err == nil {
		key.Type, err = model.ParseType(typ)
	}
	return key, err
}

// VariableOf returns the variable that a series belongs to now, or nil if there is none.
func VariableOf(t *tree.Tree, k Key) *model.Variable {
	c, there := t.Lookup(k.Path)
	if !there || c.ID != k.Context {
		if paths := t.ByID(k.Context); len(paths) > 0 {
			c, there = t.Lookup(paths[0])
		} else if k.IsCopy() || Apart(t, Key{Address: k.Address, Context: c.ID, Via: k.Via}, k.Context) { // other series pass to the next context at their path
			return nil
		}
	}
	if !there || c.Schema.Kind != k.Kind || len(c.Route) > 0 != k.IsCopy() {
		return nil
	}
	if i := c.Schema.VariableIndex(k.Name); i >= 0 && codec.Continues(k.Type, c.Schema.Variables[i].Type) {
		return &c.Schema.Variables[i]
	}
	return nil
}
