package settingsfile

import (
	"errors"
	"slices"

	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// place is a position in the settings file or in one of its CSV files.
type place struct {
	file string
	yamlfile.Mark
}

// problems collects the problems of several files. The first file is the settings file.
type problems struct {
	files   []string
	readers map[string]*yamlfile.Reader
}

func newProblems(main *yamlfile.Reader) *problems {
	return &problems{files: []string{main.File}, readers: map[string]*yamlfile.Reader{main.File: main}}
}

func (p *problems) add(at place, remedy, format string, args ...any) {
	r := p.readers[at.file]
	if r == nil {
		r = &yamlfile.Reader{File: at.file}
		p.files = append(p.files, at.file)
		p.readers[at.file] = r
	}
	r.Add(at.Mark, remedy, format, args...)
}

// hasLine reports whether the line of a place has a problem.
func (p *problems) hasLine(at place) bool {
	all, _ := errors.AsType[yamlfile.Problems](p.err())
	return slices.ContainsFunc(all, func(other yamlfile.Problem) bool { return other.File == at.file && other.Line == at.Line })
}

// err returns all problems, file by file, as yamlfile.Problems inside a *model.Error of kind
// invalid. It returns nil if there are none.
func (p *problems) err() error {
	var all yamlfile.Problems
	for _, file := range p.files {
		if some, ok := errors.AsType[yamlfile.Problems](p.readers[file].Err()); ok {
			all = append(all, some...)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return &model.Error{Kind: model.KindInvalid, Err: all}
}
