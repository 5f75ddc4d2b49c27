package snmptrap

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"strings"
	"time"
)

// Limits of the folder with MIB modules.
const (
	reloadEvery   = 10 * time.Second
	maxFiles      = 20_000
	maxFile       = 16 << 20  // octets
	maxFolder     = 512 << 20 // octets of all files
	shownProblems = 10
	emptyFolderID = 0
)

// library is the combined content of all MIB modules.
type library struct {
	objects  map[string]*object
	modules  int // number of MIB modules loaded from files
	problems []string

	identifiers map[string][]identifier // by name; only for a folder with indexNames
}

// folder loads MIB modules from files, and reloads them when a file changes.
type folder struct {
	dir, name  string // the node's directory, and the folder's name in it
	state      uint64 // fingerprint of the files when they were read
	read       bool
	indexNames bool // also build the index from names to OIDs
}

// reload loads the files, or returns nil if none has changed since the last call.
func (f *folder) reload(ctx context.Context) *library {
	if f.dir == "" || f.name == "" {
		return f.build(emptyFolderID, nil, nil)
	}
	root, err := os.OpenRoot(f.dir) // so that no symbolic link leads out of it
	if err != nil {
		return f.build(emptyFolderID, nil, []string{"the node's directory cannot be read"})
	}
	defer func() { _ = root.Close() }()
	files, state, err := list(root.FS(), f.name)
	if errors.Is(err, fs.ErrNotExist) {
		return f.build(emptyFolderID, nil, nil)
	}
	if err != nil {
		return f.build(emptyFolderID, nil, []string{"the folder cannot be read: " + err.Error()})
	}
	if f.read && state == f.state {
		return nil
	}
	modules, problems := readFiles(ctx, root.FS(), files)
	return f.build(state, modules, problems)
}

// build builds a library, or returns nil if the state is unchanged.
func (f *folder) build(state uint64, modules []*module, problems []string) *library {
	if f.read && state == f.state {
		return nil
	}
	f.read, f.state = true, state
	objects, unresolved := resolve(builtin(), modules)
	l := &library{objects: objects, modules: len(modules), problems: append(problems, unresolved...)}
	if f.indexNames {
		l.identifiers = identifiers(append([]*module{builtin()}, modules...))
	}
	return l
}

// list returns the files in a folder and its subfolders, and a fingerprint that changes when any of
// them does.
func list(in fs.FS, folder string) (files []string, state uint64, err error) {
	sum := fnv.New64a()
	size := int64(0)
	err = fs.WalkDir(in, folder, func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if strings.HasPrefix(entry.Name(), ".") && name != folder {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		info, err := entry.Info()
		if err != nil || !info.Mode().IsRegular() {
			return nil // deleted in the meantime, or not a regular file
		}
		size += info.Size()
		if len(files) == maxFiles || size > maxFolder {
			return fmt.Errorf("there are more than %d files or %d MiB", maxFiles, maxFolder>>20)
		}
		files = append(files, name)
		_, _ = fmt.Fprintln(sum, name, info.Size(), info.ModTime().UnixNano())
		return nil
	})
	return files, sum.Sum64(), err
}

// readFiles parses the files. An error in one file affects only that file, and is listed in
// problems.
func readFiles(ctx context.Context, in fs.FS, files []string) (modules []*module, problems []string) {
	for _, name := range files {
		if ctx.Err() != nil {
			break
		}
		text, err := readFile(in, name)
		var all []*module
		if err == nil {
			all, err = readModules(text)
		}
		if err != nil {
			problems = append(problems, name+": "+err.Error())
		}
		modules = append(modules, all...)
	}
	return modules, problems
}

func readFile(in fs.FS, name string) ([]byte, error) {
	if info, err := fs.Stat(in, name); err != nil || info.Size() > maxFile {
		return nil, fmt.Errorf("it cannot be read, or is bigger than %d MiB", maxFile>>20)
	}
	text, err := fs.ReadFile(in, name)
	if err != nil {
		return nil, errors.New("it cannot be read")
	}
	return text, nil
}

// problemText formats the first few problems for users.
func (l *library) problemText() string {
	if more := len(l.problems) - shownProblems; more > 0 {
		return fmt.Sprintf("%s; and %d more", strings.Join(l.problems[:shownProblems], "; "), more)
	}
	return strings.Join(l.problems, "; ")
}
