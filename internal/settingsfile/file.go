package settingsfile

import (
	"fmt"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"go.yaml.in/yaml/v4"
)

// Limits of a file.
const (
	MaxFileBytes = 8 << 20
	MaxContexts  = 50_000 // including those made from templates
)

// File is a parsed settings file: the desired state of each context. Its values are interpreted
// only when it is planned against a node's kinds.
type File struct {
	Name  string
	Scope model.Path // the file covers the contexts at and below this path
	Notes []string   // rows of its lists that were left out, with the reason

	desired  []*desiredContext
	byPath   map[model.Path]*desiredContext
	problems *problems
	reader   *yamlfile.Reader

	// A tenant template has the path that its own are relative to, and variables for all of its texts.
	home    model.Path
	globals *instance

	emptyLists []text  // the spreadsheets that give no instance
	footers    []place // where lists have lines that were left out, and could be instances
}

// desiredContext is the desired state of one context.
type desiredContext struct {
	path     model.Path
	at       place
	kind     text
	label    text
	tags     desiredTags
	settings []field
	instance *instance // the template instance that supplies variables; nil outside templates
}

// text is an optional scalar from the file.
type text struct {
	value string
	given bool
	at    place
}

// field is a setting's name and its unparsed value.
type field struct {
	name  string
	at    place
	value *yaml.Node
}

// Open reads a file that a settings file refers to, given the path as written there.
type Open func(name string) ([]byte, error)

// Read parses a settings file. The error lists all structural problems in it and in the CSV files
// that it refers to. If the file HasBadRows, Plan can still be called, to find its other problems.
func Read(name string, source []byte, open Open) (*File, error) {
	f := newFile(name, "set of settings", "begin with `contexts:`, and below it paths; `banyan export` writes such a file")
	if root := f.reader.Document(source); root != nil {
		f.document(root, open)
	}
	return f, f.problems.err()
}

func newFile(name, what, begin string) *File {
	reader := &yamlfile.Reader{File: name, What: what, MaxBytes: MaxFileBytes, Begin: begin}
	return &File{Name: name, byPath: map[model.Path]*desiredContext{}, reader: reader, problems: newProblems(reader)}
}

// HasBadRows reports whether the file's spreadsheets have problems, while the file itself has none, and
// defines some contexts.
func (f *File) HasBadRows() bool {
	return f.reader.Good() && len(f.desired) > 0 && f.problems.err() != nil
}

// Paths returns the paths of all contexts in the file, in file order.
func (f *File) Paths() []model.Path {
	paths := make([]model.Path, len(f.desired))
	for i, w := range f.desired {
		paths[i] = w.path
	}
	return paths
}

func (f *File) here(n *yaml.Node) place { return place{f.Name, yamlfile.MarkOf(n)} }

func (f *File) document(root *yaml.Node, open Open) {
	var contexts, templates, instances *yaml.Node
	f.reader.Fields(root, "the file", []string{"version", "path", "contexts", "templates", "instances"}, func(e yamlfile.Entry) {
		switch e.Name {
		case "version":
			if version, ok := f.reader.Text(e.Value, "version"); ok && version != "1" {
				f.problems.add(f.here(e.Value), "use a newer version of banyan, or write version: 1", "this is version %q of the format, and only 1 is known", version)
			}
		case "path":
			f.Scope = f.scope(e.Value)
		case "contexts":
			contexts = e.Value
		case "templates":
			templates = e.Value
		case "instances":
			instances = e.Value
		}
	})
	f.contexts(contexts, templates, instances, open)
}

// contexts reads the parts of a file that define contexts. Each may be nil.
func (f *File) contexts(contexts, templates, instances *yaml.Node, open Open) {
	if contexts != nil {
		entries, _ := f.reader.Mapping(contexts, "contexts")
		for _, e := range entries {
			f.context(e)
		}
	}
	t := f.templates(templates)
	if instances != nil {
		f.instances(instances, t, open)
	}
}

func (f *File) scope(n *yaml.Node) model.Path {
	text, ok := f.reader.Text(n, "path")
	if !ok {
		return model.Root
	}
	path, err := model.ParsePath(text)
	if err != nil {
		f.problems.add(f.here(n), "write a path like / or /devices", "%v", err)
	}
	return path
}

func (f *File) context(e yamlfile.Entry) {
	written, _, _ := f.expand(e.Name, f.here(e.Key), f.globals)
	path, err := model.ParsePath(written)
	if err != nil {
		f.problems.add(f.here(e.Key), "write a path like /devices/plc-1", "%v", err)
		return
	}
	w := &desiredContext{path: path, at: f.here(e.Key), instance: f.globals}
	f.body(w, e.Value, fmt.Sprintf("the context %s", path))
	f.addContext(w)
}

// body reads kind, label, tags and settings.
func (f *File) body(w *desiredContext, n *yaml.Node, what string) {
	f.reader.Fields(n, what, []string{"kind", "label", "tags", "settings"}, func(e yamlfile.Entry) {
		switch e.Name {
		case "kind":
			w.kind = f.text(e.Value, "kind")
		case "label":
			w.label = f.text(e.Value, "label")
		case "tags":
			w.tags = f.tags(e.Value)
		case "settings":
			entries, _ := f.reader.Mapping(e.Value, "settings")
			for _, s := range entries {
				w.settings = append(w.settings, field{s.Name, f.here(s.Key), s.Value})
			}
		}
	})
}

func (f *File) text(n *yaml.Node, what string) text {
	value, ok := f.reader.Text(n, what)
	return text{value, ok, f.here(n)}
}

// addContext adds a context, and reports a problem if it is a duplicate or out of scope.
func (f *File) addContext(w *desiredContext) {
	if !f.home.IsRoot() {
		var err error
		if w.path, err = f.home.Join(w.path); err != nil {
			f.problems.add(w.at, "shorten the path", "%v", err)
			return
		}
	}
	switch first := f.byPath[w.path]; {
	case first != nil:
		where := fmt.Sprint(first.at.Mark)
		if first.at.file != w.at.file {
			where = fmt.Sprintf("%s:%d", first.at.file, first.at.Line)
		}
		f.problems.add(w.at, "give each context once", "%s is already defined on %s", w.path, where)
	case w.path.IsRoot():
		f.problems.add(w.at, "name a context below it", "the root is not a context")
	case !f.Scope.Contains(w.path):
		f.problems.add(w.at, "change `path:` at the top of the file, or take the context out", "%s is not below %s, which the file is about", w.path, f.Scope)
	case len(f.desired) == MaxContexts:
		f.problems.add(w.at, "split it into several files", "the file has more than %d contexts", MaxContexts)
	default:
		f.desired = append(f.desired, w)
		f.byPath[w.path] = w
	}
}
