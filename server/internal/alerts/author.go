package alerts

import (
	"encoding/json"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// author is the user with whose current rights a definition reads and acts. Without this, the
// right to configure alerts would be a right to read and change everything.
type author struct {
	principal access.Principal
	account   model.ContextID // of a local user, so that a new user of the same name inherits nothing
}

// storedAuthor is the form of an author in the setting principal.
type storedAuthor struct {
	Chain   access.Chain    `json:"chain"`
	Link    string          `json:"link,omitempty"`
	Scope   string          `json:"scope,omitempty"`
	Rules   []access.Rule   `json:"rules,omitempty"`
	Account model.ContextID `json:"account,omitzero"`
}

func accountOf(lookup func(model.Path) (tree.Context, bool), who access.Principal) model.ContextID {
	path, err := controller.UsersPath.Child(who.Chain.Person.Name)
	if err != nil || who.Link != "" {
		return model.ContextID{}
	}
	user, _ := lookup(path)
	return user.ID
}

// sign records the proposer as the author.
func sign(p *controller.Proposal) error {
	stored := storedAuthor{Chain: p.By.Chain, Link: p.By.Link, Account: accountOf(p.Tree.Lookup, p.By)}
	if p.By.Scope != nil {
		stored.Scope, stored.Rules = p.By.Scope.Name, p.By.Scope.Rules()
	}
	encoded, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	p.Settings = append(p.Settings,
		model.Argument{Name: settingAuthor, Value: model.String(p.By.Chain.String())},
		model.Argument{Name: settingPrincipal, Value: model.String(string(encoded))})
	return nil
}

// refuseWritten refuses values for the settings that only the node writes.
func refuseWritten(p *controller.Proposal) error {
	for _, s := range p.Settings {
		if slices.Contains([]string{settingAuthor, settingPrincipal, settingBuiltin}, s.Name) {
			return invalid(s.Name, "this setting is written by the node", "leave it out")
		}
	}
	return nil
}

func parseAuthor(text string) (*author, error) {
	if text == "" {
		return nil, nil //nolint:nilnil // the node itself is the author
	}
	var stored storedAuthor
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		return nil, inSetting(settingPrincipal, err)
	}
	a := &author{access.Principal{Chain: stored.Chain, Link: stored.Link}, stored.Account}
	var err error
	if stored.Scope != "" {
		a.principal.Scope, err = access.NewScope(stored.Scope, stored.Rules)
	}
	return a, err
}

// may reports whether the author has a right. The nil author has all.
func (a *author) may(d *access.Decider, e access.Entity, need model.Right) bool {
	return a == nil || d.Decide(access.Question{Principal: a.principal, Entity: e, Need: need}).Allowed
}

// sees reports whether the author may read a setting, a variable or an event of a context.
func (a *author) sees(d *access.Decider, path model.Path, kind string, sort model.EntrySort, name string) bool {
	return a.may(d, access.Entity{Path: path, Kind: kind, Sort: sort, Name: name}, model.RightView)
}

// present reports whether the author still has an account, and can see what they wrote.
func (a *author) present(t *tree.Tree, d *access.Decider, path model.Path, kind string) bool {
	return a == nil || accountOf(t.Lookup, a.principal) == a.account && a.may(d, access.Entity{Path: path, Kind: kind}, model.RightView)
}

// seesEvent reports whether the author may read an event. As in the event log, one whose context
// is gone (an empty kind) is for administrators, and what users do here is not for other nodes.
func (a *author) seesEvent(d *access.Decider, path model.Path, kind string, event *model.KeptEvent) bool {
	switch {
	case a == nil:
		return true
	case kind == "":
		return a.principal.Link == "" && a.may(d, access.Entity{Path: controller.EventsPath}, model.RightAdminister)
	}
	return (a.principal.Link == "" || event.Name != "act") && a.sees(d, path, kind, model.EntryEvent, event.Name)
}
