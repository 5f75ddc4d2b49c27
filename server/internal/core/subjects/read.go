package subjects

import (
	"encoding/json"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// LinkDown is the built-in definition whose alerts are also about the sites behind a link.
const LinkDown = "/alerts/link-down"

// DefinitionFailing is the one whose alerts also concern the devices that go unwatched.
const DefinitionFailing = "/alerts/definition-failing"

// read derives a subject from the settings that every release stores, so that it works for the
// contexts of older providers too. root is where the owner's tree is.
func (x *Index) read(c *tree.Context, root model.Path) access.Subject {
	s := access.Subject{Kind: c.Schema.Kind, Root: root}
	switch s.Kind {
	case access.KindOpenAlert:
		return x.readAlert(c, root)
	case access.KindIncidents, access.KindIncident, access.KindIncidentEntry:
		return x.readIncident(c)
	case access.KindAlert:
		s.Patterns = watched(c, root)
	case access.KindMaintenance:
		s.Patterns = patterns(root, c.SettingNamed("paths").Text())
	case access.KindChecks:
		s.Path = below(c.Path.Parent(), "/devices")
	case access.KindOverride:
		target := below(c.Path.Parent().Parent(), "/devices")
		if to, inside := c.SettingNamed("target").Ref(); inside {
			target = to.Path
		}
		s.Patterns = patterns(target, "/")
	}
	return s
}

// readAlert reads the subject from an alert's record. If an export hides the record, it uses the
// alert's path, which is DEFINITION/SUBJECT/KEY.
func (x *Index) readAlert(c *tree.Context, root model.Path) access.Subject {
	var record struct {
		Definition, Path string
		Covers, Named    []string
		Stray, Divisible bool
	}
	state := c.SettingNamed("state").Text()
	if head, _, found := strings.Cut(state, `,"key":`); found && !strings.Contains(head, LinkDown) {
		state = head + "}" // the tree is locked, and the rest is long
	}
	if json.Unmarshal([]byte(state), &record) != nil {
		definition := x.definitionAbove(c.Path, root)
		subject, _ := definition.Below(c.Path.Parent())
		return x.alert(root, definition, subject.String(), nil, nil)
	}

	if prefix, whole := strings.CutSuffix(c.Path.Parent().String(), record.Definition+record.Path); whole {
		if exact := below(model.Root, prefix); x.reachOf(c).Contains(exact) {
			root = exact
		}
	}
	if record.Stray {
		x.noteStray(below(root, record.Path))
	}
	s := x.alert(root, below(root, record.Definition), record.Path, record.Covers, record.Named)
	s.Divisible = record.Divisible
	return s
}

func (x *Index) definitionAbove(path, root model.Path) model.Path {
	for path = path.Parent(); path.Depth() > root.Depth()+2 && x.entries[path] == nil; {
		path = path.Parent()
	}
	return path
}

// alert returns the subject of an alert. subject, covers and named are paths of its owner.
func (x *Index) alert(root, definition model.Path, subject string, covers, named []string) access.Subject {
	s := access.Subject{Kind: access.KindOpenAlert, Root: root, Path: below(root, subject), Named: allBelow(root, named)}
	if about := x.entries[s.Path]; about != nil && definition == below(root, DefinitionFailing) {
		s.Patterns = about.Patterns
	}
	if definition != below(root, LinkDown) {
		return s
	}
	s.Sites = allBelow(root, covers)
	if len(covers) == 0 {
		s.Sites = x.mountedOver(s.Path)
	}
	return s
}

// watched returns what a definition's alerts can be about. Without a list of variables, that is
// anything of its node or tenant.
func watched(c *tree.Context, root model.Path) []model.Pattern {
	scope := c.Path
	for tenants := below(root, "/tenants"); scope != root && scope.Parent() != tenants; {
		scope = scope.Parent()
	}
	list := patterns(root, c.SettingNamed("watch").Text())
	if len(list) == 0 || scope != root || c.SettingNamed("builtin").Text() != "" {
		return patterns(scope, "/**")
	}
	return list
}

// patterns translates a list of PATTERN or PATTERN:NAME of the node whose tree is at root.
func patterns(root model.Path, list string) (found []model.Pattern) {
	for item := range strings.SplitSeq(list, ",") {
		text, _, _ := strings.Cut(strings.TrimSpace(item), ":")
		if !strings.HasPrefix(text, "/") {
			continue
		}
		if !root.IsRoot() {
			text = root.String() + strings.TrimSuffix(text, "/")
		}
		if pattern, err := model.ParsePattern(text); err == nil {
			found = append(found, pattern)
		}
	}
	return found
}
