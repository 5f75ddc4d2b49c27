package displays

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// Limits of a display.
const (
	maxPaths      = 100
	maxEntries    = 50
	maxEntryBytes = 2000
	minDwell      = 2 * time.Second
	maxDwell      = 24 * time.Hour
)

// views lists the views of the console that a playlist can name.
var views = strings.Fields("situation alerts devices tree explore events network queues")

func split(text string) []string { return controller.SplitList(strings.ReplaceAll(text, "\n", ",")) }

// scopeOf returns the scope for the setting paths. It never includes users and roles.
func scopeOf(display model.Path, paths string) (*access.Scope, error) {
	list := split(paths)
	if len(list) == 0 || len(list) > maxPaths {
		return nil, invalid.Setting(settingPaths, "", "a display needs 1 to %d paths, such as /sites/berlin, or / for everything", maxPaths)
	}
	rules := []access.Rule{{Pattern: model.MustPattern("/users/**")}, {Pattern: model.MustPattern("/roles/**")}}
	for _, text := range list {
		text = withDescendants(text)
		pattern, err := model.ParsePattern(text)
		if err != nil {
			return nil, invalid.Setting(settingPaths, "", "%v", err)
		}
		for _, allowed := range append(alertsAbout(text), pattern) {
			rules = append(rules, access.Rule{Pattern: allowed, Right: model.RightView})
		}
	}
	scope, err := access.NewScope("display "+display.Base(), rules)
	if err != nil {
		return nil, invalid.Setting(settingPaths, "", "there are too many paths, or they are too deep: %v", err)
	}
	return scope, nil
}

// withDescendants returns the pattern for a path and everything below it.
func withDescendants(path string) string {
	return strings.TrimSuffix(strings.TrimSuffix(path, "/**"), "/") + "/**"
}

// alertsAbout returns patterns for the alerts about the contexts that a pattern matches. Without
// them, a display would show no alerts while its devices are in trouble. An alert is at
// ROOT/alerts/DEFINITION/SUBJECT, and any ancestor of its subject may be the root of a node.
func alertsAbout(pattern string) (found []model.Pattern) {
	for i, c := range pattern {
		if c != '/' || pattern[i:] == "/**" {
			continue
		}
		if p, err := model.ParsePattern(pattern[:i] + "/alerts/*" + pattern[i:]); err == nil {
			found = append(found, p)
		}
	}
	return found
}

// entry is one step of a playlist, as the console reads it.
type entry struct {
	View    string            `json:"view"`
	Params  map[string]string `json:"params"`
	Seconds float64           `json:"seconds"`

	dashboard model.Path
}

// parsePlaylist parses entries of the form TARGET[?QUERY] [DURATION].
func parsePlaylist(text string, dwell time.Duration) ([]entry, error) {
	if dwell < minDwell || dwell > maxDwell {
		return nil, invalid.Setting(settingDwell, "", "dwell must be between 2s and 24h")
	}
	list := split(text)
	if len(list) == 0 || len(list) > maxEntries {
		return nil, invalid.Setting(settingPlaylist, "", "a playlist has 1 to %d entries", maxEntries)
	}
	entries := make([]entry, len(list))
	for i, item := range list {
		var err error
		if entries[i], err = parseEntry(item, dwell); err != nil {
			return nil, invalid.Setting(settingPlaylist, "", "entry %d: %v", i+1, err)
		}
	}
	return entries, nil
}

func parseEntry(text string, dwell time.Duration) (e entry, err error) {
	if len(text) > maxEntryBytes {
		return e, fmt.Errorf("it is longer than %d bytes", maxEntryBytes)
	}
	target, span, timed := strings.Cut(text, " ")
	if timed {
		if dwell, err = model.ParseDuration(strings.TrimSpace(span)); err != nil || dwell < minDwell || dwell > maxDwell {
			return e, fmt.Errorf("%.64q is not a duration between 2s and 24h", span)
		}
	}

	target, query, _ := strings.Cut(target, "?")
	values, err := url.ParseQuery(query)
	if err != nil {
		return e, err
	}
	e = entry{View: target, Params: map[string]string{}, Seconds: dwell.Seconds()}
	for name := range values {
		e.Params[name] = values.Get(name)
	}
	if strings.HasPrefix(target, "/") && target != "/" {
		e.View, e.Params["path"] = "dashboards", target
		e.dashboard, err = model.ParsePath(target)
	} else if !slices.Contains(views, target) {
		err = fmt.Errorf("%.64q is neither the path of a dashboard nor one of %s", target, strings.Join(views, ", "))
	}
	return e, err
}

// checkVisible refuses a dashboard that the display could not open.
func checkVisible(entries []entry, scope *access.Scope) error {
	for _, e := range entries {
		if right, _ := scope.Match(e.dashboard); !e.dashboard.IsRoot() && right < model.RightView {
			return invalid.Setting(settingPlaylist, "add it to the display's paths", "the display may not see the dashboard %s", e.dashboard)
		}
	}
	return nil
}
