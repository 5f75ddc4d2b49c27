package exec

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"banyan/internal/text/charset"
	"banyan/model"
)

// allowedFile, in the exec folder, lists installed plugins and folders of them. It is a file and
// not a setting, so that only the machine's administrator decides what can run on it.
const allowedFile = "allowed-plugins"

// maxLinks limits the symbolic links on the way to a plugin.
const maxLinks = 8

// mayRunPlugin checks that a plugin may run. A plugin in the exec folder is checked like any program.
// Any other must be listed in allowedFile, as must the file that it links to, and only root and the
// node's user may be able to change any part of its path. It may be setuid, as check_icmp often is.
func (o *options) mayRunPlugin(dir string) error {
	if dir == "" || within(dir, o.program) {
		return o.mayRun(dir)
	}
	allowed, err := allowedPlugins(dir)
	if err != nil {
		return err
	}
	allows := func(path string) bool {
		return slices.ContainsFunc(allowed, func(entry string) bool { return within(entry, path) })
	}
	hint := "add its folder, or its path, as a line to the file exec/" + allowedFile + " in the node's directory"
	if !allows(o.program) {
		return refused("the plugin is not allowed", hint)
	}
	path := o.program
	for range maxLinks {
		if err := trustedFolders(filepath.Dir(path)); err != nil {
			return err
		}
		target, err := os.Readlink(path)
		if err != nil && !allows(path) {
			return refused("the plugin is a link to a file that is not allowed", hint)
		}
		if err != nil {
			return checkTrusted(path, "the plugin", installedPlugin)
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		path = filepath.Clean(target)
	}
	return refused("the plugin is behind too many symbolic links", "")
}

// within reports whether path is folder, or is below it.
func within(folder, path string) bool {
	inside, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(inside)
}

// trustedFolders checks a folder and all its ancestors. An ancestor may be writable by others if it
// is sticky, like /tmp, because users cannot replace each other's files there.
func trustedFolders(folder string) error {
	err := checkTrusted(folder, "the plugin's folder", ownFolder)
	for ; err == nil && folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		err = checkTrusted(filepath.Dir(folder), "a folder above the plugin", outerFolder)
	}
	return err
}

// allowedPlugins returns the paths in allowedFile, or none if there is no such file.
func allowedPlugins(dir string) (paths []string, err error) {
	file := filepath.Join(dir, allowedFile)
	what := "the file exec/" + allowedFile
	info, err := os.Lstat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err := cmp.Or(checkTrusted(dir, "the folder exec of the node's directory", ownFolder), checkTrusted(file, what, plainFile)); err != nil {
		return nil, err
	}
	if err != nil || info.Size() > maxText {
		return nil, refused(fmt.Sprintf("%s cannot be inspected, or has more than %d bytes", what, maxText), "")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, refused(what+" cannot be read", "let the node's user read it")
	}
	lines, _ := charset.Decode(string(text), charset.UTF8) // a damaged path matches no program
	for i, line := range strings.Split(lines, "\n") {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
		case !filepath.IsAbs(line):
			return nil, model.Errorf(model.KindInvalid, "line %d of %s is not an absolute path", i+1, what)
		default:
			paths = append(paths, line)
		}
	}
	return paths, nil
}
