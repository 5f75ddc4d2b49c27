package auth

import (
	"context"
	"fmt"
	"strings"
	"unicode"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// A device login is a token that is presented as a user name and a password, at one MQTT broker. The
// token's own secret is discarded, so the API never accepts it.
const (
	functionCreateLogin = "create_login"

	settingLogin  = "login"
	settingBroker = "broker"

	kindBroker   = "mqtt-broker"
	maxLoginName = 128
)

var createLogin = model.Function{
	Name: functionCreateLogin, Right: model.RightAdminister, Local: true,
	Description: "Lets MQTT devices sign in as this user at one broker, with the user name and password that they already have.",
	Parameters: []model.Field{
		{Name: "broker", Type: model.TypeString, Description: "The path of an mqtt-broker of this node."},
		{Name: "name", Type: model.TypeString, Description: "The user name that the devices send."},
		{Name: "password", Type: model.TypeString, Secret: true, Description: "Their password, of 1 to 256 bytes. It is stored only as a hash."},
		{Name: "lifetime", Type: model.TypeDuration, Optional: true, Description: "How long the login is valid, 1m to 87600h. Default 87600h."},
		{Name: "scope", Type: model.TypeTable, Optional: true, Description: "Rules (pattern and right) that restrict the login. The default is operate below the broker."},
		{Name: "from", Type: model.TypeString, Optional: true, Description: "Networks that the login is restricted to, such as 10.1.0.0/16, separated by commas."},
	},
	Results: []model.Field{
		{Name: "expires", Type: model.TypeTime, Description: "When the login expires."},
		{Name: "path", Type: model.TypeRef, Description: "The login's context. Remove it to revoke the login."},
	},
}

// loginKey identifies a login. The broker is its context's ID, so that another broker at the same
// path inherits none.
type loginKey struct{ broker, name string }

// readLogin adds a login's name, broker and password to the terms of its token.
func (u *users) readLogin(ctx context.Context, by access.Principal, g controller.Arguments, terms *tokenTerms) error {
	broker, err := u.brokerAt(by, g.Text("broker", ""))
	if err != nil {
		return err
	}
	name, password := terms.name, g["password"].Text()
	switch {
	case name == "" || len(name) > maxLoginName || strings.ContainsFunc(name, unicode.IsControl):
		return invalid.Input("", "a login's name must have 1 to %d bytes, and no control characters", maxLoginName)
	case password == "" || len(password) > maxPassword:
		return invalid.Input("", "a login's password must have 1 to %d bytes", maxPassword)
	}

	if g["lifetime"].IsNone() {
		terms.lifetime = maxTokenLifetime // devices are rarely reconfigured
	}
	if !terms.scoped {
		below, err := model.ParsePattern(broker.Path.String() + "/*/**")
		if err != nil {
			return err
		}
		terms.scope = []access.Rule{{Pattern: below, Right: model.RightOperate}}
		terms.scoped = true
	}

	terms.name = fmt.Sprintf("MQTT login %s at %s", name, broker.Path.Base())
	terms.login = loginKey{broker: broker.ID.String(), name: name}
	terms.password, err = u.tokens.passwords.hashAny(ctx, password)
	return err
}

// brokerAt returns a broker of this node that the caller may configure.
func (u *users) brokerAt(by access.Principal, text string) (tree.Context, error) {
	path, err := model.ParsePath(text)
	if err != nil {
		return tree.Context{}, err
	}
	c, there := u.policies.Tree.Lookup(path)
	isBroker := there && controller.Own(&c) && c.Schema.Kind == kindBroker
	question := access.Question{Principal: by, Entity: access.Entity{Path: path, Kind: kindBroker}, Need: model.RightConfigure}
	if !isBroker || !u.policies.Decider().Decide(question).Allowed {
		return c, invalid.Input("add the login at the broker's own node", "%s is not an mqtt-broker of this node that you may configure", path)
	}
	return c, nil
}

// createLogin stores a login, unless the broker has one of that name.
func (t *Tokens) createLogin(ctx context.Context, user *tree.Context, terms tokenTerms, conditions []store.Condition) ([]model.Argument, error) {
	if !t.releases.CanStore(controller.KindToken, settingLogin) {
		return nil, &model.Error{
			Kind: model.KindConflict, Detail: "device logins are newer than the cluster version",
			Remedy: "upgrade and start all members; see `banyan cluster status`",
		}
	}

	t.creating.Lock()
	defer t.creating.Unlock()
	t.changed() // the commit of the previous login may not have been observed yet
	if t.findLogin(ctx, terms.login) != nil {
		return nil, &model.Error{
			Kind: model.KindExists, Detail: fmt.Sprintf("the broker already has the login %q", terms.login.name),
			Remedy: "to change it, find it with `banyan tokens` and remove it first",
		}
	}

	results, err := t.create(ctx, user, terms, conditions)
	if err != nil {
		return nil, err
	}
	given := controller.ArgumentsOf(results)
	return []model.Argument{{Name: "expires", Value: given["expires"]}, {Name: "path", Value: given["path"]}}, nil
}

// HasLogins reports whether devices can log in to the broker with an ID.
func HasLogins(in controller.View, broker model.ContextID) (found bool) {
	in.Walk(controller.UsersPath, nil, func(c *tree.Context) bool {
		found = c.Schema.Kind == controller.KindToken && c.SettingNamed(settingBroker).Text() == broker.String()
		return !found
	})
	return found
}

// loginSettings returns what a login stores beyond an ordinary token.
func (t *tokenTerms) loginSettings() []store.Setting {
	if t.login == (loginKey{}) {
		return nil
	}
	return []store.Setting{
		{Name: settingLogin, Value: model.String(t.login.name)}, {Name: settingBroker, Value: model.String(t.login.broker)},
		{Name: SettingPassword, Value: model.String(t.password)},
	}
}

// openLogin loads the login of a token's context; nil for an ordinary token.
func (t *Tokens) openLogin(ctx context.Context, c *tree.Context) (*deviceLogin, error) {
	key := loginKey{broker: c.SettingNamed(settingBroker).Text(), name: c.SettingNamed(settingLogin).Text()}
	if key.name == "" {
		return nil, nil
	}
	hash, err := t.store.Secret(ctx, c.ID, SettingPassword)
	return newDeviceLogin(key, hash.Text()), err
}

func (t *Tokens) findLogin(ctx context.Context, key loginKey) *apiToken {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.Stale {
		t.read(ctx)
	}
	return t.byLogin[key]
}
