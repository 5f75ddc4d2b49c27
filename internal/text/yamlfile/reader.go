package yamlfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// Limits of a file. Entries are counted as aliases are expanded.
const (
	DefaultMaxBytes = 1 << 20
	maxEntries      = 200_000
	maxAliases      = 16 // nesting depth
	maxProblems     = 200
)

// Entry is a key of a mapping with its value.
type Entry struct {
	Name  string
	Key   *yaml.Node
	Value *yaml.Node
}

// Reader reads one YAML file and collects its problems. It works on yaml.Node values, because they
// carry positions.
type Reader struct {
	// File is the file's name in problems.
	File string
	// What names the file's content, such as "network". Begin is the hint shown for an empty file.
	What, Begin string
	// MaxBytes is the maximum file size; 0 means DefaultMaxBytes.
	MaxBytes int
	// KeyRemedy returns a specific hint for an unknown key, or "" to suggest similar keys. It may
	// be nil.
	KeyRemedy func(name string) string

	source   []byte
	problems Problems
	entries  int
}

// Document parses source and returns its root node, or nil after recording a problem.
func (r *Reader) Document(source []byte) *yaml.Node {
	if limit := cmp.Or(r.MaxBytes, DefaultMaxBytes); len(source) > limit {
		r.Add(Start, "split the "+r.What+" into several files", "the file has %d bytes, at most %d are read", len(source), limit)
		return nil
	}
	r.source = source
	var document yaml.Node
	err := load(source, &document)
	if err == nil && document.Kind == yaml.DocumentNode && len(document.Content) == 1 {
		return document.Content[0]
	}
	var loadErr *yaml.LoadError
	switch {
	case errors.As(err, &loadErr) && loadErr.Mark.Line > 0:
		r.Add(Mark{loadErr.Mark.Line, max(loadErr.Mark.Column, 1)}, yamlRemedy(loadErr.Message), "this is not YAML: %s", loadErr.Message)
	case err != nil && strings.Contains(err.Error(), "multiple"):
		r.Add(Mark{1, 1}, "keep one "+r.What+" in a file, and no --- between its parts", "the file holds several documents")
	case err != nil && strings.Contains(err.Error(), "UTF-8"):
		line := 1 + strings.Count(string(source[:firstInvalid(source)]), "\n")
		r.Add(Mark{line, 1}, "save the file as UTF-8", "this line is not UTF-8 text")
	default:
		r.Add(Mark{1, 1}, r.Begin, "the file is empty")
	}
	return nil
}

// firstInvalid returns the offset of the first invalid UTF-8 byte, or len(source).
func firstInvalid(source []byte) int {
	for i := 0; i < len(source); {
		c, size := utf8.DecodeRune(source[i:])
		if c == utf8.RuneError && size == 1 {
			return i
		}
		i += size
	}
	return len(source)
}

func yamlRemedy(message string) string {
	switch {
	case strings.Contains(message, "cannot start any token"):
		return "indent with spaces, not with tabs, and put text that begins with @ or ` in quotes"
	case strings.Contains(message, "unknown anchor"):
		return "an alias *name needs an &name above it; put text that begins with * in quotes"
	case strings.Contains(message, "expected ','"), strings.Contains(message, "expected ',' or"):
		return "close what was opened with [ or {, and put text that holds { or } in quotes"
	case strings.Contains(message, "mapping values"):
		return "check the indentation, and put text that holds `: ` in quotes"
	}
	return "check quotes, brackets and indentation here and on the line above"
}

// Resolve follows aliases. For a cycle or too long a chain, it records a problem and returns nil.
func (r *Reader) Resolve(n *yaml.Node) *yaml.Node {
	start := n
	for range maxAliases {
		if n == nil || n.Kind != yaml.AliasNode {
			return n
		}
		n = n.Alias
	}
	r.Add(MarkOf(start), "write it out", "the alias *%s leads to too many others", start.Value)
	return nil
}

// Mapping returns a mapping's entries in file order. A merge key (<<) is replaced by its entries,
// except those that the mapping defines itself. what names the mapping in problems.
func (r *Reader) Mapping(n *yaml.Node, what string) ([]Entry, bool) {
	return r.mappingAtDepth(n, what, 0)
}

// mappingAtDepth implements Mapping. depth counts the merge keys followed so far.
func (r *Reader) mappingAtDepth(n *yaml.Node, what string, depth int) ([]Entry, bool) {
	at := MarkOf(n)
	if n = r.Resolve(n); n == nil || r.entries > maxEntries {
		return nil, false
	}
	if n.Kind == yaml.ScalarNode && n.Tag == "!!null" {
		return nil, true
	}
	if n.Kind != yaml.MappingNode {
		r.Add(at, "write it as `key: value` lines or as {key: value}", "%s must be a mapping of keys to values, not %s", what, Form(n))
		return nil, false
	}
	if depth > maxAliases {
		r.Add(at, "write it out", "merge keys lead into each other")
		return nil, false
	}
	own := map[string]Mark{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if key := n.Content[i]; key.Tag != "!!merge" {
			if first, twice := own[key.Value]; twice && key.Kind == yaml.ScalarNode {
				r.Add(MarkOf(key), "remove one of them", "%q appears twice in %s; the first is on %s", key.Value, what, first)
				continue
			}
			own[key.Value] = MarkOf(key)
		}
	}
	var entries []Entry
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		r.entries++
		switch {
		case r.entries > maxEntries:
			r.Add(at, "use fewer aliases", "the file expands to more than %d entries", maxEntries)
			return nil, false
		case key.Tag == "!!merge":
			for _, merged := range r.mergedEntries(value, depth) {
				if _, has := own[merged.Name]; !has && !seen[merged.Name] {
					seen[merged.Name] = true
					entries = append(entries, merged)
				}
			}
		case key.Kind != yaml.ScalarNode:
			r.Add(MarkOf(key), "use a plain word as the key", "%s has a key that is %s", what, Form(key))
		case !seen[key.Value]:
			seen[key.Value] = true
			entries = append(entries, Entry{Name: key.Value, Key: key, Value: value})
		}
	}
	return entries, true
}

// mergedEntries returns the entries of a merge key, whose value is a mapping or a list of mappings.
// Earlier ones take precedence.
func (r *Reader) mergedEntries(value *yaml.Node, depth int) []Entry {
	sources := []*yaml.Node{value}
	if list := r.Resolve(value); list != nil && list.Kind == yaml.SequenceNode {
		sources = list.Content
	}
	var entries []Entry
	for _, source := range sources {
		merged, _ := r.mappingAtDepth(source, "what is merged", depth+1)
		entries = append(entries, merged...)
	}
	return entries
}

// Fields calls read for each entry of a mapping, and reports keys that are not in known as
// problems.
func (r *Reader) Fields(n *yaml.Node, what string, known []string, read func(Entry)) bool {
	entries, ok := r.Mapping(n, what)
	for _, e := range entries {
		if !slices.Contains(known, e.Name) {
			r.Add(MarkOf(e.Key), r.keyRemedy(e.Name, known), "%s has no key %q", what, e.Name)
			ok = false
			continue
		}
		read(e)
	}
	return ok
}

func (r *Reader) keyRemedy(name string, known []string) string {
	if r.KeyRemedy != nil {
		if remedy := r.KeyRemedy(name); remedy != "" {
			return remedy
		}
	}
	return DidYouMean(name, known)
}

// List returns the elements of a sequence. A single scalar counts as a sequence of one.
func (r *Reader) List(n *yaml.Node, what string) ([]*yaml.Node, bool) {
	at := MarkOf(n)
	if n = r.Resolve(n); n == nil {
		return nil, false
	}
	r.entries += len(n.Content)
	switch {
	case r.entries > maxEntries:
		r.Add(at, "use fewer aliases", "the file expands to more than %d entries", maxEntries)
		return nil, false
	case n.Kind == yaml.SequenceNode:
		return n.Content, true
	case n.Kind == yaml.ScalarNode && n.Tag == "!!null":
		return nil, true
	case n.Kind == yaml.ScalarNode:
		return []*yaml.Node{n}, true
	}
	r.Add(at, "write it as lines that begin with - or as [one, two]", "%s is a list, not %s", what, Form(n))
	return nil, false
}

// Text returns the value of a scalar.
func (r *Reader) Text(n *yaml.Node, what string) (string, bool) {
	at := MarkOf(n)
	if n = r.Resolve(n); n == nil {
		return "", false
	}
	if n.Kind != yaml.ScalarNode || n.Tag == "!!null" {
		r.Add(at, "give one value, or leave the key out", "%s is one value, not %s", what, Form(n))
		return "", false
	}
	return n.Value, true
}

// Truth returns a boolean, as parsed by model.ParseBool.
func (r *Reader) Truth(n *yaml.Node, what string) bool {
	text, ok := r.Text(n, what)
	value, known := model.ParseBool(text)
	if ok && !known {
		r.Add(MarkOf(n), "write true or false", "%s is %q", what, text)
	}
	return value
}

// Form describes a node, for messages.
func Form(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.MappingNode:
		return "keys with values"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case n.Tag == "!!null":
		return "nothing"
	}
	const limit = 40
	return fmt.Sprintf("%.*q", limit, n.Value)
}
