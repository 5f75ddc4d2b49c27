package promconfig

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/internal/prometheus/promrules"
	"banyan/internal/text/lazyregexp"
	"banyan/internal/text/yamlfile"
	"banyan/model"

	common "github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"
)

// file is one file of the configuration. Its problems fail the import.
type file struct {
	*yamlfile.Reader
	folder   string // absolute; relative paths begin there
	notes    []promrules.Note
	refusals []refusal // of the current job
}

// refusal is a reason to leave out a whole job.
type refusal struct {
	at     yamlfile.Mark
	reason string
}

func parseFile(name string, source []byte) (*section, error) {
	folder, err := filepath.Abs(filepath.Dir(name))
	if err != nil {
		return nil, err
	}

	f := &file{folder: folder, Reader: &yamlfile.Reader{File: name, What: "configuration", Begin: "begin with `scrape_configs:`", MaxBytes: promrules.MaxFileBytes}}
	if len(source) <= promrules.MaxFileBytes && onlyComments.Match(source) {
		return f.sectionOf(nil, "the file"), nil
	}
	if root := f.Document(source); root != nil {
		return f.sectionOf(root, "the file"), nil
	}

	return nil, f.failure()
}

// failure returns the file's problems, or nil.
func (f *file) failure() error {
	var problems yamlfile.Problems
	if !errors.As(f.Err(), &problems) {
		return nil
	}

	// An unquoted password that begins with * reads as an alias, which the parser would name.
	for i := range problems {
		if strings.Contains(problems[i].Text, "unknown anchor") {
			problems[i].Text = "this is not YAML: unknown anchor"
		}
	}
	return &model.Error{Kind: model.KindInvalid, Detail: "the configuration", Err: problems}
}

var onlyComments = lazyregexp.New(`^(\s|#[^\r\n]*)*$`)

func (f *file) note(at yamlfile.Mark, format string, args ...any) {
	f.notes = append(f.notes, promrules.Note{File: f.File, Line: at.Line, Text: fmt.Sprintf(format, args...)})
}

func (f *file) refuse(at yamlfile.Mark, format string, args ...any) {
	f.refusals = append(f.refusals, refusal{at, fmt.Sprintf(format, args...)})
}

// path returns the absolute form of a file name.
func (f *file) path(n *yaml.Node) string {
	name, _ := f.Text(n, "a file name")
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(f.folder, name)
}

// section is a YAML mapping. It remembers which keys were read, so that finish can report the others.
type section struct {
	*file
	what     string
	start    yamlfile.Mark
	entries  []yamlfile.Entry
	readKeys []string
}

// sectionOf returns an empty section for nil.
func (f *file) sectionOf(n *yaml.Node, what string) *section {
	s := &section{file: f, what: what, start: yamlfile.Start}
	if n = f.Resolve(n); n == nil {
		return s
	}

	s.start = yamlfile.MarkOf(n)
	if n.Kind == yaml.ScalarNode && n.Tag != "!!null" { // Mapping would quote it, and it may be a secret
		f.Add(s.start, "write it as `key: value` lines", "%s must be a mapping of keys to values", what)
		return s
	}
	s.entries, _ = f.Mapping(n, what)
	return s
}

// at returns the position of a key, or else of the section.
func (s *section) at(key string) yamlfile.Mark {
	for _, e := range s.entries {
		if e.Name == key {
			return yamlfile.MarkOf(e.Key)
		}
	}
	return s.start
}

// value returns nil for a key that is missing or null.
func (s *section) value(key string) *yaml.Node {
	s.readKeys = append(s.readKeys, key)
	for _, e := range s.entries {
		if e.Name == key && e.Value.Tag != "!!null" {
			return e.Value
		}
	}
	return nil
}

func (s *section) section(key string) *section { return s.sectionOf(s.value(key), key) }

func (s *section) list(key string) (items []*yaml.Node) {
	if n := s.value(key); n != nil {
		items, _ = s.List(n, key)
	}
	return items
}

func (s *section) text(key string) (text string) {
	if n := s.value(key); n != nil {
		text, _ = s.Text(n, key)
	}
	return text
}

func (s *section) boolean(key string, fallback bool) bool {
	if n := s.value(key); n != nil {
		return s.Truth(n, key)
	}
	return fallback
}

func (s *section) duration(key string) time.Duration {
	text := s.text(key)
	d, err := common.ParseDuration(text)
	if text != "" && err != nil {
		s.Add(s.at(key), "write it like 15s or 1m30s", "%s is %.40q, which is not a duration", key, text)
	}
	return time.Duration(d)
}

// leadingWord is the part of an unknown key that is safe to show: {password:abc} is one key.
var leadingWord = lazyregexp.New(`^[\w-]{0,64}`)

// finish reports the keys that were not read. A key in tables gives a note or a refusal of the job. Any
// other key is unknown to Prometheus too, and is a problem of the file.
func (s *section) finish(tables ...omissions) {
	known := omissions{}
	for _, table := range tables {
		for keys, o := range table {
			for key := range strings.FieldsSeq(keys) {
				known[key] = o
			}
		}
	}

	for _, e := range s.entries {
		at := yamlfile.MarkOf(e.Key)
		switch o, isKnown := known[e.Name]; {
		case slices.Contains(s.readKeys, e.Name):
		case !isKnown && e.Value.Tag == "!!null" && e.Key.Line == s.start.Line: // {password: a,b} has the key b
			s.Add(at, "put a space after the colon, and text with a comma in quotes", "%s has an unknown key without a value", s.what)
		case !isKnown:
			word := leadingWord.FindString(e.Name)
			s.Add(at, yamlfile.DidYouMean(word, append(slices.Sorted(maps.Keys(known)), s.readKeys...)), "%s has no key %q", s.what, word)
		case len(e.Value.Content) == 0 && e.Value.Value == o.harmless, e.Value.Tag == "!!null":
		case o.essential:
			s.refuse(at, "%s is not supported: %s", e.Name, o.reason)
		default:
			s.note(at, "%s is left out: %s", e.Name, o.reason)
		}
	}
}
