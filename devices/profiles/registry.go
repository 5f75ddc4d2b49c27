package profiles

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

//go:embed shipped
var shipped embed.FS

// Limits of the node's profile folder.
const (
	maxFiles     = 1000
	maxFileBytes = 1 << 20
	rescanEvery  = 2 * time.Second
)

// Config configures a Registry.
type Config struct {
	// Dir is the folder for an administrator's profile files, and need not exist. If it is empty,
	// no files are read.
	Dir string
	// Checks has a Check for each device kind that supports profiles.
	Checks map[string]Check
	// Log receives errors in files. By default they are discarded.
	Log hclog.Logger
	// Shipped replaces the built-in profiles, for tests.
	Shipped fs.FS
}

// Registry holds the profiles of one node. If a valid file becomes invalid, its last valid version
// stays in use, so that a typo does not stop running devices. A file overrides a shipped profile of
// the same name. It is safe for concurrent use.
type Registry struct {
	config   Config
	external External

	mu         sync.RWMutex     // guards the rest
	files      map[string]*file // files in Config.Dir, by profile name
	shipped    map[string]*Profile
	stored     map[string]*Profile
	sources    map[string][]byte // of the stored profiles, valid or not
	problems   map[string]error  // errors in files, by profile name
	duplicates map[string]error  // names that two files share

	// pending caches the profiles from the last call of AsIf, so that a batch parses them once instead
	// of once per device.
	pending map[string]pendingProfile
}

// file is a file in Config.Dir as it was last read.
type file struct {
	name     string // with its extension
	modified time.Time
	size     int64
	profile  *Profile // the last valid version, or nil
}

// NewRegistry reads all profiles. Errors in files are logged and listed by Problems. An invalid
// shipped profile is an error.
func NewRegistry(config Config) (*Registry, error) {
	if config.Log == nil {
		config.Log = hclog.NewNullLogger()
	}
	if config.Shipped == nil {
		config.Shipped, _ = fs.Sub(shipped, "shipped") // the name is valid
	}
	r := &Registry{config: config, files: map[string]*file{}, shipped: map[string]*Profile{}, stored: map[string]*Profile{}, problems: map[string]error{}}
	names, err := fs.Glob(config.Shipped, "*.yaml")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		source, err := fs.ReadFile(config.Shipped, name)
		if err != nil {
			return nil, err
		}
		var held heldYAML
		p, err := parse(name, strings.TrimSuffix(name, ".yaml"), source, config.Checks, &held)
		if err != nil {
			return nil, err
		}
		held.release()
		p.Shipped = true
		r.shipped[p.Name] = p
	}
	r.rescan()
	return r, nil
}

// Profile returns the named profile for a device kind. If there is none, the error lists the
// available ones.
func (r *Registry) Profile(kind, name string) (*Profile, error) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	p := r.named(name)
	if p != nil && p.Kind == kind {
		return p, nil
	}
	if err := r.problems[name]; err != nil && p == nil {
		return nil, model.Errorf(model.KindInvalid, "the profile %s cannot be used: %w", name, err)
	}
	if p != nil {
		return nil, model.Errorf(model.KindInvalid, "the profile %s is for devices of the kind %s", name, p.Kind)
	}
	hint := "a new file in the folder profiles of the node's directory is loaded within two seconds"
	if names := r.namesOf(kind); len(names) > 0 {
		hint = "there are " + strings.Join(names, ", ")
	}
	return nil, &model.Error{Kind: model.KindInvalid, Detail: "there is no profile called " + name, Remedy: hint}
}

// All returns the profiles for a device kind, sorted by name.
func (r *Registry) All(kind string) []*Profile {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var all []*Profile
	for _, name := range r.namesOf(kind) {
		all = append(all, r.named(name))
	}
	return all
}

// Problems returns the errors in profile files, by profile name.
func (r *Registry) Problems() map[string]error {
	r.mu.RLock()
	defer r.mu.RUnlock()
	problems := maps.Clone(r.problems)
	for name, err := range r.duplicates {
		if problems[name] == nil {
			problems[name] = err
		}
	}
	return problems
}

// named returns the profile with a name, or nil. The caller holds mu.
func (r *Registry) named(name string) *Profile {
	if f := r.files[name]; f != nil && f.profile != nil {
		return f.profile
	}
	return cmp.Or(r.stored[name], r.shipped[name])
}

// namesOf returns the names of the profiles for a kind. The caller holds mu.
func (r *Registry) namesOf(kind string) []string {
	all := map[string]bool{}
	for name := range r.shipped {
		all[name] = true
	}
	for name := range r.stored {
		all[name] = true
	}
	for name := range r.files {
		all[name] = true
	}
	var names []string
	for name := range all {
		if p := r.named(name); p != nil && p.Kind == kind {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Run checks the folder every two seconds until ctx ends, and calls changed with the names of the
// profiles that were added, modified or removed, other than by Store.
func (r *Registry) Run(ctx context.Context, changed func(names []string)) error {
	ticker := time.NewTicker(rescanEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			reparsed := r.reparseForExternal()
			if names := append(r.rescan(), reparsed...); len(names) > 0 {
				changed(names)
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// rescan rereads the files that changed, and returns the names of the affected profiles.
func (r *Registry) rescan() (changed []string) {
	if r.config.Dir == "" {
		return nil
	}
	found, duplicates, err := listFiles(r.config.Dir)
	if err != nil {
		r.config.Log.Error("cannot read the profile folder", "error", err)
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.duplicates = duplicates
	for _, name := range slices.Sorted(maps.Keys(found)) {
		info, before := found[name], r.files[name]
		sameFile := before != nil && before.name == info.Name()
		if sameFile && before.modified.Equal(info.ModTime()) && before.size == info.Size() {
			continue
		}
		if r.read(name, info) {
			changed = append(changed, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.files)) {
		if _, exists := found[name]; !exists {
			if r.files[name].profile != nil {
				changed = append(changed, name)
			}
			delete(r.files, name)
			delete(r.problems, name)
		}
	}
	return changed
}

// read loads one file, and reports whether it replaced the profile. The caller holds mu.
func (r *Registry) read(name string, info fs.FileInfo) bool {
	f := &file{name: info.Name(), modified: info.ModTime(), size: info.Size()}
	if before := r.files[name]; before != nil {
		f.profile = before.profile
	}
	r.files[name] = f
	path := filepath.Join(r.config.Dir, info.Name())
	p, err := readFile(path, name, info.Size(), r.config.Checks)
	if err != nil {
		r.problems[name] = err
		r.config.Log.Error("a profile cannot be used", "profile", name, "error", err)
		return false
	}
	delete(r.problems, name)
	f.profile = p
	return true
}

func readFile(path, name string, size int64, checks map[string]Check) (*Profile, error) {
	if size > maxFileBytes {
		return nil, model.Errorf(model.KindInvalid, "the file has %d bytes, at most %d are read", size, maxFileBytes)
	}
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return Parse(filepath.Base(path), name, source, checks)
}

// listFiles returns the files in the folder by profile name, and errors for names that two files
// share.
func listFiles(dir string) (found map[string]fs.FileInfo, duplicates map[string]error, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	found, duplicates = map[string]fs.FileInfo{}, map[string]error{}
	for _, e := range entries {
		name, ok := NameOf(e.Name())
		if !ok || strings.HasPrefix(name, ".") || len(found) >= maxFiles {
			continue
		}
		info, err := os.Stat(filepath.Join(dir, e.Name())) // follows symlinks, which configuration folders often consist of
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		if other, exists := found[name]; exists {
			if filepath.Ext(e.Name()) != ".yaml" {
				info, other = other, info
			}
			duplicates[name] = model.Errorf(model.KindInvalid, "%s is ignored because %s has the same name; remove one of them", other.Name(), info.Name())
		}
		found[name] = info
	}
	return found, duplicates, nil
}

// NameOf returns the profile name for a file, and whether its extension is .yaml or .yml, ignoring
// case.
func NameOf(file string) (name string, ok bool) {
	name = filepath.Base(file)
	extension := filepath.Ext(name)
	if !strings.EqualFold(extension, ".yaml") && !strings.EqualFold(extension, ".yml") {
		return name, false
	}
	return strings.TrimSuffix(name, extension), true
}
