package profiles

import (
	"slices"

	"go.yaml.in/yaml/v4"
)

// Rewrite replaces the text of a key, or each text in its list, before Decode reads it. Only a Check
// may call it.
func (s *Source) Rewrite(key string, replace func(text string) string) {
	for i := range s.list {
		if s.list[i].Name == key {
			s.list[i].Value = s.rewritten(s.list[i].Value, replace, true)
		}
	}
}

// rewritten returns a copy, because other keys may share the node through an alias.
func (s *Source) rewritten(n *yaml.Node, replace func(string) string, list bool) *yaml.Node {
	resolved := s.reader.Resolve(n)
	if resolved == nil {
		return n
	}
	out := *resolved
	switch {
	case out.Kind == yaml.ScalarNode:
		if out.Value = replace(out.Value); out.Value == resolved.Value {
			return n
		}
	case out.Kind == yaml.SequenceNode && list:
		out.Content = slices.Clone(out.Content)
		for i, item := range out.Content {
			out.Content[i] = s.rewritten(item, replace, false)
		}
	}
	return &out
}
