package settingsfile

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/model"
)

// header is the comment at the top of every exported file.
const header = `# Settings of %s below %s, as of change %d.
#
#   banyan diff FILE     shows what would change
#   banyan apply FILE    makes the node match this file, atomically
#
# Settings that a listed context omits are reset to their defaults. Contexts that are not listed are left unchanged, or removed with --prune.
# Secrets are not included: {secret: NAME} reads NAME from --secrets FILE or the environment, and does not replace a secret that is
# already set.
`

// optionalHeader follows header if the owner has not reported which secrets are set.
const optionalHeader = `#
# %s has not said which secrets are set, so every secret that a context may have is listed with "optional: true".
# Such a secret is set if --secrets FILE or the environment has its name, and is otherwise left alone.
`

// Write exports a node's settings at and below scope as a file.
func Write(state *State, scope model.Path) []byte {
	w := &writer{state: state, scope: scope, owner: state.OwnerOf(scope), omitted: map[string]int{}}
	for _, path := range state.paths() {
		c := state.Contexts[path]
		if reason := state.omitReason(c, scope, w.owner); reason != "" {
			w.omitted[reason]++
			continue
		}
		w.context(c)
	}

	var file bytes.Buffer
	fmt.Fprintf(&file, header, state.Node, scope, state.Change)
	if len(state.UnknownSecrets(scope)) > 0 {
		fmt.Fprintf(&file, optionalHeader, w.owner)
	}
	if len(w.omitted) > 0 || w.hidden > 0 {
		file.WriteString("#\n# Left out:\n")
	}
	for _, reason := range slices.Sorted(maps.Keys(w.omitted)) {
		fmt.Fprintf(&file, "#   %d %s\n", w.omitted[reason], reason)
	}
	if w.hidden > 0 {
		fmt.Fprintf(&file, "#   %d settings that refer to what you may not see\n", w.hidden)
	}
	fmt.Fprintf(&file, "version: 1\npath: %s\n", scope)
	if w.body.Len() == 0 {
		file.WriteString("contexts: {}\n")
		return file.Bytes()
	}
	file.WriteString("contexts:\n")
	file.Write(w.body.Bytes())
	return file.Bytes()
}

type writer struct {
	state   *State
	scope   model.Path
	owner   string
	omitted map[string]int // number of omitted contexts, by reason
	hidden  int            // number of settings omitted because they refer to hidden contexts
	body    bytes.Buffer
}

func (w *writer) context(c *Context) {
	var settings strings.Builder
	for i := range c.Kind.Settings {
		w.setting(&settings, c, &c.Kind.Settings[i])
	}
	for _, s := range w.state.unknownSecretsOf(c) {
		fmt.Fprintf(&settings, "      %s: {secret: %s, optional: true}\n", s.Name, scalarText(SecretName(c.Path, s.Name), true))
	}
	hasDefaults := settings.Len() == 0 && c.Label == c.Usual && len(c.Tags) == 0
	if c.Fixed && hasDefaults {
		return // a built-in context with its defaults
	}
	fmt.Fprintf(&w.body, "  %s:\n    kind: %s\n", c.Path, scalarText(c.Kind.Name, false))
	if c.Label != c.Usual {
		fmt.Fprintf(&w.body, "    label: %s\n", scalarText(c.Label, false))
	}
	w.body.WriteString(tagsText(c.Tags))
	if settings.Len() > 0 {
		w.body.WriteString("    settings:\n" + settings.String())
	}
}

func (w *writer) setting(to *strings.Builder, c *Context, s *Setting) {
	if s.Secret {
		if c.Secrets[s.Name] {
			fmt.Fprintf(to, "      %s: {secret: %s}\n", s.Name, scalarText(SecretName(c.Path, s.Name), true))
		}
		return
	}
	v := c.value(s)
	if v.IsNone() || v.Equal(s.Default) {
		return
	}
	if refersToHidden(v) {
		w.hidden++
		return
	}
	text := strings.ReplaceAll(valueText(v, s), "\n", "\n      ")
	if !strings.HasPrefix(text, "\n") {
		text = " " + text
	}
	fmt.Fprintf(to, "      %s:%s\n", s.Name, text)
}

// SecretName returns the name of a context's secret setting in exported files.
func SecretName(path model.Path, setting string) string {
	return strings.TrimPrefix(path.String(), "/") + "/" + setting
}

// refersToHidden reports whether a value refers to a context that the caller may not see.
func refersToHidden(v model.Value) bool {
	if _, inside := v.Ref(); v.Type() == model.TypeRef {
		return !inside
	}
	if t := v.Table(); t != nil {
		for _, row := range t.Rows {
			if slices.ContainsFunc(row, refersToHidden) {
				return true
			}
		}
	}
	return false
}
