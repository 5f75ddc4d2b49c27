package settingsfile

import (
	"slices"

	"banyan/model"
)

// A node's copy of a mounted context does not show which secrets are set. The caller asks the owners
// about the paths that these functions return, and adds the answers to Context.Secrets.

// MountedSecrets returns the mounted contexts for which the file gives a secret setting.
func (f *File) MountedSecrets(state *State) []model.Path {
	var paths []model.Path
	for _, w := range f.desired {
		c := state.Contexts[w.path]
		if c == nil || c.Owner == "" {
			continue
		}
		isSecret := func(given field) bool { return c.Kind.setting(given.name) != nil && c.Kind.setting(given.name).Secret }
		if slices.ContainsFunc(w.settings, isSecret) {
			paths = append(paths, w.path)
		}
	}
	return paths
}

// UnknownSecrets returns the contexts of an export of scope that have secrets which Write marks as
// optional, because it is not known whether they are set.
func (s *State) UnknownSecrets(scope model.Path) []model.Path {
	owner := s.OwnerOf(scope)
	if owner == "" {
		return nil
	}
	return slices.DeleteFunc(s.paths(), func(path model.Path) bool {
		c := s.Contexts[path]
		return s.omitReason(c, scope, owner) != "" || len(s.unknownSecretsOf(c)) == 0
	})
}

// unknownSecretsOf returns the secret settings of a context that may or may not be set.
func (s *State) unknownSecretsOf(c *Context) []Setting {
	return slices.DeleteFunc(slices.Concat(c.Kind.Settings, s.hiddenSecrets(c)), func(d Setting) bool {
		_, known := c.secretSet(d.Name)
		ofNode := d.Local && c.Fixed // every site has these, and they do not belong in a copy
		return !d.Secret || known || ofNode
	})
}
