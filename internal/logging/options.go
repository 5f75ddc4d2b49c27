package logging

import (
	"maps"
	"slices"
	"strings"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// maxComponents is the maximum number of components with their own level.
const maxComponents = 64

// Levels holds the minimum log levels.
type Levels struct {
	All       hclog.Level            // for components without their own level
	Component map[string]hclog.Level // by name, such as "peering" or "store.mirror"; subcomponents inherit it
}

// ParseLevels parses "info" or "info,peering=debug,store.mirror=trace". If the overall level is
// omitted, it defaults to fallback.
func ParseLevels(text string, fallback hclog.Level) (Levels, error) {
	l := Levels{All: fallback, Component: map[string]hclog.Level{}}
	for part := range strings.SplitSeq(text, ",") {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		component, name, hasComponent := strings.Cut(part, "=")
		if !hasComponent {
			component, name = "", part
		}
		level := hclog.LevelFromString(strings.TrimSpace(name))
		if level == hclog.NoLevel {
			return Levels{}, &model.Error{
				Kind: model.KindInvalid, Detail: "log level " + quoted(name) + " is none of trace, debug, info, warn, error, off",
				Remedy: "give one level, optionally followed by component=level, like info,peering=debug",
			}
		}
		component = strings.TrimSpace(component)
		switch {
		case !hasComponent:
			l.All = level
		case model.CheckName(component) != nil:
			return Levels{}, model.Errorf(model.KindInvalid, "%s is not a valid log component name", quoted(component))
		default:
			l.Component[component] = level
		}
	}
	if len(l.Component) > maxComponents {
		return Levels{}, model.Errorf(model.KindInvalid, "%d components have their own level, at most %d are allowed", len(l.Component), maxComponents)
	}
	return l, nil
}

func quoted(text string) string {
	return "\"" + strings.ToValidUTF8(text[:min(len(text), 64)], "?") + "\""
}

// String returns the form that ParseLevels parses.
func (l Levels) String() string {
	parts := []string{l.All.String()}
	for _, name := range slices.Sorted(maps.Keys(l.Component)) {
		parts = append(parts, name+"="+l.Component[name].String())
	}
	return strings.Join(parts, ",")
}

// levelOf returns a component's level, or that of its nearest ancestor that has one.
func (l *Levels) levelOf(component string) hclog.Level {
	for name := component; name != ""; {
		if level, ok := l.Component[name]; ok {
			return level
		}
		at := strings.LastIndexByte(name, '.')
		name = name[:max(at, 0)]
	}
	return l.All
}

// union returns levels that enable every line that l or other enables.
func (l *Levels) union(other *Levels) Levels {
	both := Levels{All: min(l.All, other.All), Component: map[string]hclog.Level{}}
	for _, levels := range []*Levels{l, other} {
		for name := range levels.Component {
			both.Component[name] = min(l.levelOf(name), other.levelOf(name))
		}
	}
	return both
}
