package alerts

import (
	"slices"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// author is the user with whose rights a definition reads and acts.
type author runas.Author

// refuseWritten refuses values for the settings that only the node writes.
func refuseWritten(p *controller.Proposal) error {
	for _, s := range p.Settings {
		if slices.Contains([]string{settingAuthor, settingPrincipal, settingBuiltin}, s.Name) {
			return invalid.Setting(s.Name, "leave it out", "this setting is written by the node")
		}
	}
	return nil
}

func parseAuthor(text string) (*author, error) {
	if text == "" {
		return nil, nil //nolint:nilnil // the node itself is the author
	}
	a, err := runas.ParseWatcher(text)
	return (*author)(a), invalid.In(settingPrincipal, err)
}

// acting returns the author for corrective actions, to which kept rights do not apply.
func (a *author) acting() *author { return (*author)((*runas.Author)(a).Acting()) }

// may reports whether the author has a right. The nil author has all.
func (a *author) may(d *access.Decider, e access.Entity, need model.Right) bool {
	return a == nil || d.Decide(access.Question{Principal: a.Principal, Entity: e, Need: need}).Allowed
}

// sees reports whether the author may read a setting, a variable or an event of a context.
func (a *author) sees(d *access.Decider, path model.Path, kind string, sort model.EntrySort, name string) bool {
	return a.may(d, access.Entity{Path: path, Kind: kind, Sort: sort, Name: name}, model.RightView)
}

// present reports whether the author still has an account and may see the context at path.
func (a *author) present(t *tree.Tree, d *access.Decider, path model.Path, kind string) bool {
	return a == nil || (*runas.Author)(a).Present(t, d, path, kind)
}

// seesEvent reports whether the author may read an event. As in the event log, only administrators
// see events whose context no longer exists, and other nodes do not see local users' actions.
func (a *author) seesEvent(d *access.Decider, event access.Entity, there bool) bool {
	switch {
	case a == nil:
		return true
	case !there:
		return a.Principal.Link == "" && a.may(d, access.Entity{Path: controller.EventsPath}, model.RightAdminister)
	}
	return (a.Principal.Link == "" || event.Name != "act") && a.may(d, event, model.RightView)
}
