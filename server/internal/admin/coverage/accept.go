package coverage

import (
	"context"
	"slices"
	"strings"

	"banyan/internal/invalid"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const kindAcceptance = "accepted-hole"

var folder = model.MustPath("/coverage")

// Limits of an acceptance.
const (
	maxAcceptedPaths = 1000
	maxReasonBytes   = 1000
)

var acceptanceSchema = model.Schema{
	Kind: kindAcceptance, Description: "Accepts a hole in the coverage, so that it no longer counts. It changes no alert or notification.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: model.StopsSilencing,
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: model.Form{
		{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true, Example: "/devices"},
		{Setting: "aspect", Basic: true, Choices: []string{"watched", "notified", "routes", "settings", "history"}},
		{Setting: "reason", Basic: true, Example: "It is a test bench."},
	},
	Settings: []model.Setting{
		model.TextOption("paths", model.CoversSubtrees, "Devices, folders, sites or routes, separated by commas. Each includes all below it."),
		model.TextOption("aspect", model.Plain, "What may be lacking there: watched, notified, routes, settings or history."),
		model.TextOption("reason", model.Plain, "Why that is acceptable."),
	},
}

// acceptance is a parsed accepted-hole.
type acceptance struct {
	at             model.Path
	paths          []model.Path
	aspect, reason string
}

func parseAcceptance(at model.Path, get func(string) model.Value) (*acceptance, error) {
	const hint = "write it like /devices/lab, /sites/berlin"
	a := &acceptance{at: at, aspect: get("aspect").Text(), reason: secrettext.Masked(strings.TrimSpace(get("reason").Text()))}
	for i, text := range controller.SplitList(get("paths").Text()) {
		path, err := model.ParsePath(text)
		if err != nil {
			return nil, invalid.Setting("paths", hint, "item %d: %v", i+1, err)
		}
		a.paths = append(a.paths, path)
	}

	switch {
	case len(a.paths) == 0 || len(a.paths) > maxAcceptedPaths:
		return nil, invalid.Setting("paths", hint, "it has %d paths, and needs 1 to %d", len(a.paths), maxAcceptedPaths)
	case !slices.Contains(aspects, a.aspect):
		return nil, invalid.Setting("aspect", "use one of "+strings.Join(aspects, ", "), "there is no aspect %.40q", a.aspect)
	case a.reason == "" || len(a.reason) > maxReasonBytes:
		return nil, invalid.Setting("reason", "say why the hole is acceptable", "it has %d bytes, and needs 1 to %d", len(a.reason), maxReasonBytes)
	}
	return a, nil
}

type acceptances struct{ controller.Passive }

// Check lets users accept holes only where they may configure everything.
func (acceptances) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if p.Path.Parent() != folder {
		return controller.Misplaced(kindAcceptance, folder)
	}
	a, err := parseAcceptance(p.Path, p.After)
	if err != nil {
		return err
	}

	for _, path := range a.paths {
		if !covers(p.Rights, p.By, path, model.RightConfigure) {
			return model.Errorf(model.KindDenied, "accepting a hole needs configure on %s and all below it", path)
		}
	}
	return nil
}

type acceptedKey struct {
	path   model.Path
	aspect string
}

// acceptanceIndex holds the acceptances by the paths that they name.
type acceptanceIndex map[acceptedKey]*acceptance

// acceptances reads the visible acceptances of this node, of the sites, and of the nodes in between.
func (v *survey) acceptances() acceptanceIndex {
	all, read := acceptanceIndex{}, map[model.Path]bool{}
	for _, e := range v.entries {
		for root := e.site.Path; !read[root]; root = root.Parent() {
			read[root] = true
			contexts, _ := v.Tree.Snapshot(join(root, folder))
			for i := range contexts {
				if c := &contexts[i]; c.Schema.Kind == kindAcceptance && v.sees(c) && v.belongsToRoot(c, root) {
					all.add(root, c)
				}
			}
		}
	}
	return all
}

// belongsToRoot reports whether an acceptance belongs to the node at root. Otherwise a site that is
// mounted under the name coverage could accept the holes of other sites.
func (v *survey) belongsToRoot(c *tree.Context, root model.Path) bool {
	_, mounted := v.Links.PointOf(root)
	return c.Path.Parent().Parent() == root && mounted != controller.Own(c)
}

func (all acceptanceIndex) add(root model.Path, c *tree.Context) {
	a, err := parseAcceptance(c.Path, c.SettingNamed)
	if err != nil {
		return // an export hides a setting, or it is of a newer release
	}
	for _, path := range a.paths {
		if joined, err := root.Join(path); err == nil {
			all[acceptedKey{joined, a.aspect}] = a
		}
	}
}

// of returns the nearest acceptance at or above a path, or nil.
func (all acceptanceIndex) of(path model.Path, aspect string) *acceptance {
	for ; ; path = path.Parent() {
		if a := all[acceptedKey{path, aspect}]; a != nil || path.IsRoot() {
			return a
		}
	}
}
