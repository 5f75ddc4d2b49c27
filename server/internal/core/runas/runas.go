// Package runas records who wrote a definition, so that the node can evaluate it later with that
// user's current rights. Without this, the right to configure an alert or a model would be a right
// to read everything. It makes no decisions itself: package access does.
package runas

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// The names of the settings that hold the author.
const (
	SettingAuthor    = "author"
	SettingPrincipal = "principal"
)

// Settings are to be added to the schema of a kind that has an author.
var Settings = []model.Setting{
	model.TextOption(SettingAuthor, model.Plain, "Written by the node: the user whose rights apply."),
	model.TextOption(SettingPrincipal, model.Plain, "Written by the node: the author's identity."),
}

// Author is the user with whose rights a definition reads and acts.
type Author struct {
	Principal access.Principal
	account   model.ContextID // of a local user, so that a new user of the same name inherits nothing
	key       string
}

// stored is the form of an author in the setting principal.
type stored struct {
	Chain   access.Chain    `json:"chain"`
	Link    string          `json:"link,omitempty"`
	Scope   string          `json:"scope,omitempty"`
	Rules   []access.Rule   `json:"rules,omitempty"`
	Account model.ContextID `json:"account,omitzero"`
	Author  string          `json:"author,omitempty"`
	// Confined is where earlier releases stored Link for some authors. It is only read.
	Confined string `json:"confined,omitempty"`
}

func storedOf(t controller.View, who access.Principal) stored {
	s := stored{Chain: who.Chain, Link: who.Link, Account: accountOf(t, who), Author: who.Author}
	if who.Scope != nil {
		s.Scope, s.Rules = who.Scope.Name, who.Scope.Rules()
	}
	return s
}

func (s stored) encode() string {
	encoded, _ := json.Marshal(s) // names, IDs and valid rules always encode
	return string(encoded)
}

// Has reports whether the contexts of a schema have an author.
func Has(s *model.Schema) bool { return s.SettingIndex(SettingPrincipal) >= 0 }

func accountOf(t controller.View, who access.Principal) model.ContextID {
	path, err := controller.UsersPath.Child(who.Chain.Person.Name)
	if err != nil || who.Link != "" {
		return model.ContextID{}
	}
	user, _ := t.Lookup(path)
	return user.ID
}

// Implied is a controller.Kind.Implied that keeps the author out of settings files.
func Implied(_ *tree.Context, setting string) bool {
	return setting == SettingAuthor || setting == SettingPrincipal
}

// RefuseGiven rejects a proposal that names its author itself.
func RefuseGiven(p *controller.Proposal) error {
	for _, s := range p.Settings {
		if Implied(nil, s.Name) {
			return &model.Error{Kind: model.KindInvalid, Name: s.Name, Detail: "this setting is written by the node", Remedy: "leave it out"}
		}
	}
	return nil
}

// Sign records the proposer as the author.
func Sign(p *controller.Proposal) error {
	s := storedOf(p.Tree, p.By)
	p.Settings = append(p.Settings,
		model.Argument{Name: SettingAuthor, Value: model.String(p.By.Chain.String())},
		model.Argument{Name: SettingPrincipal, Value: model.String(s.encode())})
	return nil
}

// Parse reads the setting principal.
func Parse(text string) (*Author, error) {
	var s stored
	err := json.Unmarshal([]byte(text), &s)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256([]byte(text))
	a := &Author{access.Principal{Chain: s.Chain, Link: cmp.Or(s.Link, s.Confined), Author: s.Author}, s.Account, hex.EncodeToString(sum[:16])}
	if s.Scope != "" {
		a.Principal.Scope, err = access.NewScope(s.Scope, s.Rules)
	}
	return a, err
}

// LinkOf returns the link over which the author of a context came, given its settings. It is empty
// for a local author, and for none.
func LinkOf(setting func(name string) model.Value) string {
	a, err := Parse(setting(SettingPrincipal).Text())
	if err != nil {
		return ""
	}
	return a.Principal.Link
}

// Present reports whether the author still has an account, and can see what they wrote.
func (a *Author) Present(t controller.View, d *access.Decider, path model.Path, kind string) bool {
	return accountOf(t, a.Principal) == a.account && a.Sees(d, path, kind)
}

// Sees reports whether an authorizer lets the author's name view a context.
func (a *Author) Sees(d *access.Decider, path model.Path, kind string) bool {
	return d.Decide(access.Question{Principal: a.Principal, Entity: access.Entity{Path: path, Kind: kind}, Need: model.RightView}).Allowed
}

// Key is the same for the definitions that one account has saved with one scope.
func (a *Author) Key() string { return a.key }

// Rights is as access.Decider.RightsOf. It is nil if the author is gone.
func (a *Author) Rights(t controller.View, d *access.Decider) []byte {
	if accountOf(t, a.Principal) != a.account {
		return nil
	}
	return d.RightsOf(a.Principal)
}
