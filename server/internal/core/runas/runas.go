// Package runas records who wrote a definition, so that the node can evaluate it later with that
// user's current rights. Without this, the right to configure an alert or a model would be a right
// to read everything. It also keeps the last rights of authors who have left, for the definitions that
// only watch. It makes no decisions itself: package access does.
package runas

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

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

const settingEnabled = "enabled"

// Settings are to be added to the schema of a kind that has an author.
var Settings = []model.Setting{
	model.TextOption(SettingAuthor, model.Plain, "Written by the node: the user whose rights apply."),
	model.TextOption(SettingPrincipal, model.Plain, "Written by the node: the author's identity."),
}

// Author is the user with whose rights a definition reads and acts.
type Author struct {
	Principal   access.Principal
	key         string
	onlyAddress bool
}

// stored is the form of an author in the setting principal.
type stored struct {
	Chain   access.Chain    `json:"chain"`
	Link    string          `json:"link,omitempty"`
	Scope   string          `json:"scope,omitempty"`
	Rules   []access.Rule   `json:"rules,omitempty"`
	Account model.ContextID `json:"account,omitzero"` // of a local user, so that a new user of the same name inherits nothing
	Author  string          `json:"author,omitempty"`
	Tenure  access.Tenure   `json:"tenure,omitzero"` // of a local user, without the account
	// OnlyAddress means that a user of another node has only set the destination, as in a tenant's channel.
	OnlyAddress bool `json:"only_address,omitempty"`
	// Confined is where earlier releases stored Link for some authors. It is only read.
	Confined string `json:"confined,omitempty"`
}

// signed returns a principal with the tenure under which it saves definitions now.
func signed(t controller.View, d *access.Decider, who access.Principal) access.Principal {
	if who.Link == "" && who.Tenure.Account.IsZero() {
		who.Tenure.Account = accountOf(t, who)
		if tenures := d.Tenures(); tenures != nil {
			who.Tenure.Term = tenures.Term(who.Tenure.Account)
		}
	} else if d.Keeps(who) {
		who.Tenure.Unkept = true
	}
	return who
}

func storedOf(who access.Principal) stored {
	s := stored{Chain: who.Chain, Link: who.Link, Author: who.Author, Tenure: who.Tenure}
	if who.Link == "" {
		s.Account, s.Tenure.Account = who.Tenure.Account, model.ContextID{}
	}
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
	storedOf(signed(p.Tree, p.Rights, p.By)).signInto(p)
	return nil
}

func (s stored) signInto(p *controller.Proposal) {
	p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { return Implied(nil, a.Name) }) // from an earlier call
	p.Settings = append(p.Settings,
		model.Argument{Name: SettingAuthor, Value: model.String(p.By.Chain.String())},
		model.Argument{Name: SettingPrincipal, Value: model.String(s.encode())})
}

// SignKept makes the user who edits a definition its author, if it runs with kept rights. Those
// belong to what its author saved. Disabling it is no edit.
func SignKept(p *controller.Proposal, traits *model.Traits) error {
	onlyDisables := len(p.Settings) == 1 && p.Settings[0].Name == settingEnabled && !p.After(settingEnabled).Bool()
	isEdit := p.At != nil && len(p.Settings) > 0 && !onlyDisables
	if !traits.Watches || traits.Addressed || !isEdit {
		return nil
	}

	a, err := ParseWatcher(p.At.SettingNamed(SettingPrincipal).Text())
	if err != nil || !p.Rights.Keeps(a.Principal) || !a.Sees(p.Rights, p.Path, p.Schema.Kind) {
		return nil //nolint:nilerr // it has no author
	}
	return Sign(p)
}

// Parse reads the setting principal. The author has no rights after leaving.
func Parse(text string) (*Author, error) {
	var s stored
	err := json.Unmarshal([]byte(text), &s)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256([]byte(text))
	a := &Author{access.Principal{Chain: s.Chain, Link: cmp.Or(s.Link, s.Confined), Author: s.Author, Tenure: s.Tenure}, hex.EncodeToString(sum[:16]), s.OnlyAddress}
	if a.Principal.Link == "" {
		a.Principal.Tenure.Account = s.Account
	}
	if s.Scope != "" {
		a.Principal.Scope, err = access.NewScope(s.Scope, s.Rules)
	}
	return a, err
}

// ParseWatcher is Parse for a kind with the trait Watches. The author keeps their last rights.
func ParseWatcher(text string) (*Author, error) {
	a, err := Parse(text)
	if err == nil {
		a.Principal.Watches = a.Principal.Link != "" || !a.Principal.Tenure.Account.IsZero()
	}
	return a, err
}

// AuthorOf returns the author of a context of any kind.
func AuthorOf(kinds controller.Kinds, c *tree.Context) (*Author, error) {
	text := c.SettingNamed(SettingPrincipal).Text()
	if kinds.Declared(c.Schema.Kind).Traits.Watches {
		return ParseWatcher(text)
	}
	return Parse(text)
}

// Acting returns the author without kept rights, for what a definition does besides watching.
func (a *Author) Acting() *Author {
	acting := *a
	acting.Principal.Watches = false
	return &acting
}

// LinkOf returns the link over which the author of a context came, given its settings. It is empty
// for a local author, for one who has only set the destination, and for none.
func LinkOf(setting func(name string) model.Value) string {
	a, err := Parse(setting(SettingPrincipal).Text())
	if err != nil || a.onlyAddress {
		return ""
	}
	return a.Principal.Link
}

// Present reports whether the author still has an account or kept rights, and can see what they wrote.
func (a *Author) Present(t controller.View, d *access.Decider, path model.Path, kind string) bool {
	return a.isKnown(t) && a.Sees(d, path, kind)
}

// isKnown reports whether the authorizer can answer for the author. For one who watches it always can,
// so that nothing stops between the removal of a user and the next authorizer.
func (a *Author) isKnown(t controller.View) bool {
	who := &a.Principal
	return who.Watches || who.Link != "" || accountOf(t, *who) == who.Tenure.Account
}

// Sees reports whether an authorizer lets the author's name view a context.
func (a *Author) Sees(d *access.Decider, path model.Path, kind string) bool {
	return d.Decide(access.Question{Principal: a.Principal, Entity: access.Entity{Path: path, Kind: kind}, Need: model.RightView}).Allowed
}

// Key is the same for the definitions that one account has saved with one scope.
func (a *Author) Key() string { return a.key }

// Rights is as access.Decider.RightsOf. It is nil if the author is gone.
func (a *Author) Rights(t controller.View, d *access.Decider) []byte {
	if !a.isKnown(t) {
		return nil
	}
	return d.RightsOf(a.Principal)
}
