package logfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// entry is a regular file in a folder.
type entry struct {
	name, path    string
	id            identity
	modTime, size int64
}

// matches reports whether a name matches a pattern in which * matches any text except a leading
// dot.
func matches(pattern, name string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == name
	}
	first, last := parts[0], parts[len(parts)-1]
	endsMatch := len(name) >= len(first)+len(last) && strings.HasPrefix(name, first) && strings.HasSuffix(name, last)
	hidden := first == "" && strings.HasPrefix(name, ".")
	if !endsMatch || hidden {
		return false
	}
	name = name[len(first) : len(name)-len(last)]
	for _, part := range parts[1 : len(parts)-1] {
		at := strings.Index(name, part)
		if at < 0 {
			return false
		}
		name = name[at+len(part):]
	}
	return true
}

// compressed says whether a name is that of a compressed file.
func compressed(name string) bool {
	return slices.Contains([]string{".gz", ".bz2", ".xz", ".zst", ".lz4", ".lzma", ".lzo", ".br", ".Z", ".zip", ".7z"}, filepath.Ext(name))
}

// rotated reports whether a name is a rotated version of base: app.log.1, app.log-20260102,
// app-20260102.log, app.log.old.
func rotated(base, name string) bool {
	if added, ok := strings.CutPrefix(name, base); ok {
		isBackup := added == ".old" || added == ".bak" || added == "~"
		return isBackup || isNumbering(added)
	}
	extension := filepath.Ext(base)
	added, ok := strings.CutPrefix(name, strings.TrimSuffix(base, extension))
	if !ok || extension == "" {
		return false
	}
	added, ok = strings.CutSuffix(added, extension)
	return ok && isNumbering(added)
}

// isNumbering reports whether text is a dot and a number, or a date after a dot, dash or
// underscore. "-1" does not count, because worker.log and worker-1.log are separate logs.
func isNumbering(text string) bool {
	digits := 0
	for _, c := range text {
		if '0' <= c && c <= '9' {
			digits++
		}
	}
	if len(text) < 2 || strings.Trim(text, "0123456789.-_:T") != "" {
		return false
	}
	numbered := text[0] == '.' && digits > 0
	dated := (text[0] == '-' || text[0] == '_') && digits >= 6
	return numbered || dated
}

// entries lists the regular files in a folder whose names are wanted. It follows symlinks.
func entries(folder string, wanted func(name string) bool) ([]entry, error) {
	dir, err := os.Open(folder)
	if err != nil {
		return nil, err
	}
	names, err := dir.Readdirnames(-1)
	_ = dir.Close() // the directory was only read, so a close error loses nothing
	if err != nil {
		return nil, err
	}
	slices.Sort(names)
	var all []entry
	for _, name := range names {
		if !wanted(name) {
			continue
		}
		if e, err := entryAt(folder, name); err == nil {
			all = append(all, e)
		}
	}
	return all, nil
}

// entryAt is the regular file with this name.
func entryAt(folder, name string) (entry, error) {
	path := filepath.Join(folder, name)
	info, err := os.Stat(path)
	if err != nil {
		return entry{}, err
	}
	if !info.Mode().IsRegular() {
		return entry{}, os.ErrInvalid
	}
	return entry{name: name, path: path, id: identityOf(info), modTime: info.ModTime().UnixNano(), size: info.Size()}, nil
}

// stableEntries lists a folder until two listings agree. A single listing can miss a file that is
// renamed meanwhile, and rotation renames several in a row.
func stableEntries(folder string, wanted func(name string) bool) ([]entry, error) {
	var before []entry
	for range 20 {
		all, err := entries(folder, wanted)
		if err != nil {
			return nil, err
		}
		if before != nil && slices.EqualFunc(all, before, func(a, b entry) bool { return a.name == b.name && a.id == b.id }) {
			return all, nil
		}
		before = slices.Grow(all, 1) // makes it non-nil even if it is empty
	}
	return before, nil
}

// dangles reports whether a path is a symlink to a missing file.
func dangles(path string) bool {
	_, err := os.Lstat(path)
	if err != nil {
		return false
	}
	_, err = os.Stat(path)
	return errors.Is(err, fs.ErrNotExist)
}

// realLocation returns a file's real folder and name. It follows symlinks, because rotation renames
// the target.
func realLocation(folder, name string) (string, string) {
	path, err := filepath.EvalSymlinks(filepath.Join(folder, name))
	if err != nil {
		return folder, name
	}
	return filepath.Dir(path), filepath.Base(path)
}
