package links

import (
	"context"
	"strings"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// SettingChanges is the export setting that shares the change log of the exported contexts.
const SettingChanges = "allow_changes"

// consent is a permission that an export grants unless its owner withholds it.
type consent struct {
	to          access.Withheld
	kind        string      // of the contexts that it concerns
	right       model.Right // that an export needs on one of those to grant it
	lets        string      // what the other node can then do
	description string
}

var consents = []consent{
	{access.WithheldIncidents, access.KindIncidents, model.RightView, "see incidents and their notes",
		"Whether incidents and their notes are exported with the alerts."},
	{access.WithheldProbes, controller.KindLinks, model.RightAdminister, "invite probes",
		"Whether the other node can invite probes, if it is granted administer on /links."},
	{access.WithheldLabel, controller.KindNode, model.RightConfigure, "change a node's label and position",
		"Whether the other node can change a node's label and position, if it is granted configure on /system."},
}

// ConsentSettings returns the export settings with which an owner gives each consent.
func ConsentSettings() (settings []model.Setting) {
	for _, c := range consents {
		settings = append(settings, model.Setting{
			Name: c.to.Setting(), Means: model.Risk, Type: model.TypeBool, Default: model.Bool(true), Right: model.RightAdminister,
			Description: c.description,
		})
	}
	return settings
}

func readWithheld(setting func(string) model.Value) (withheld access.Withheld) {
	for _, c := range consents {
		if !setting(c.to.Setting()).Bool() {
			withheld |= c.to
		}
	}
	return withheld
}

// ReviewConsents lists what exports would grant if their owner agreed. Setting the consent to true
// or to false resolves a finding.
func (l *Links) ReviewConsents(_ context.Context, by access.Principal) (found []doctor.Finding) {
	var concerned map[string][]model.Path
	for _, at := range controller.DirectlyBelow(l.Tree, controller.ExportsPath) {
		if at.Schema.Kind != controller.KindExport || !controller.Sees(l.Config.Policies.Decider(), by, &at) {
			continue
		}
		for _, c := range consents {
			if !c.isPending(&at) {
				continue
			}
			if concerned == nil {
				concerned = l.concernedByConsents()
			}
			if c.wouldGrant(&at, concerned[c.kind]) {
				found = append(found, c.finding(&at))
			}
		}
	}
	return found
}

// isPending reports whether an export withholds something only because nobody has decided.
func (c *consent) isPending(export *tree.Context) bool {
	at := export.Schema.SettingIndex(c.to.Setting())
	decided := at >= 0 && at < len(export.Settings) && !export.Settings[at].IsNone()
	return !decided && !export.SettingNamed(c.to.Setting()).Bool()
}

// concernedByConsents returns the paths of the contexts that consents concern, of all tiers, by kind.
func (l *Links) concernedByConsents() map[string][]model.Path {
	paths := map[string][]model.Path{}
	for _, c := range consents {
		paths[c.kind] = nil
	}
	l.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if others, concerned := paths[c.Schema.Kind]; concerned {
			paths[c.Schema.Kind] = append(others, c.Path)
		}
		return true
	})
	return paths
}

// wouldGrant reports whether agreeing would change what an export grants on one of the paths.
func (c *consent) wouldGrant(at *tree.Context, paths []model.Path) bool {
	export, root, err := ReadExport(at.Path.Base(), at.SettingNamed)
	if err != nil || export.Right < c.right {
		return false
	}
	export.Withheld = 0
	if export.Related && c.to == access.WithheldIncidents { // they follow their devices, wherever they are
		export.Paths = []model.Pattern{model.Everything}
	}
	selection, err := access.NewSelection(export, access.Areas{})
	if err != nil {
		return false
	}

	for _, path := range paths {
		if root.Contains(path) && selection.Selects(path, c.kind) {
			return true
		}
	}
	return false
}

func (c *consent) finding(export *tree.Context) doctor.Finding {
	hint := "to agree, run `banyan set " + export.Path.String() + ":" + c.to.Setting() + " true`; to refuse, set it to false"
	peers := strings.Join(controller.ExportedTo(export.SettingNamed), ", ")
	if peers == "" {
		peers = "the other node"
	}
	return doctor.Found("exports", doctor.Warning, hint, "%s is from an earlier release, and does not let %s %s", export.Path, peers, c.lets)
}
