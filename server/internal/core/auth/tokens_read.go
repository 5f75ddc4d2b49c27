package auth

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// read loads the tokens in the tree. Tokens are immutable, so each is parsed only once. t.mu must
// be held.
func (t *Tokens) read(ctx context.Context) {
	byHash := map[TokenHash]*apiToken{}
	known := map[model.ContextID]*apiToken{}
	unread := map[model.ContextID]error{}
	t.Stale, t.byLogin = false, map[loginKey]*apiToken{}
	for _, c := range tokenContexts(t.tree) {
		token := t.known[c.ID]
		hasMoved := token != nil && token.login != nil && token.login.key.broker != c.SettingNamed(settingBroker).Text()
		if token == nil || hasMoved {
			var err error
			if token, err = t.open(ctx, &c); err != nil {
				// If it was just removed or the request was cancelled, the next request retries.
				unread[c.ID] = err
				t.Stale = t.Stale || !damagedToken(err)
				if ctx.Err() == nil && model.KindOf(err) != model.KindNotFound {
					t.log.Error("a token cannot be used", "path", c.Path, "error", err)
				}
				continue
			}
		}
		known[c.ID], byHash[token.hash] = token, token
		if token.login != nil {
			t.byLogin[token.login.key] = token
		}
	}
	t.byHash = byHash
	t.known = known
	t.unread = unread
}

// damagedToken reports whether a token failed to load because of its content. That is permanent,
// and retrying on every request would delay all the others.
func damagedToken(err error) bool {
	switch model.KindOf(err) {
	case model.KindCorrupt, model.KindInvalid, model.KindUnsupported:
		return true
	}
	return false
}

// open loads a token. It fails if the restrictions cannot be parsed, so that they are never
// ignored.
func (t *Tokens) open(ctx context.Context, c *tree.Context) (*apiToken, error) {
	value, err := t.store.Secret(ctx, c.ID, settingHash)
	if err != nil {
		return nil, err
	}
	raw := value.Bytes()
	if len(raw) != len(TokenHash{}) {
		return nil, model.Errorf(model.KindCorrupt, "its hash is damaged")
	}
	token := &apiToken{
		hash: TokenHash(raw), ID: c.ID, Path: c.Path, User: c.Path.Parent().Parent().Base(), Expires: c.SettingNamed(settingExpires).Time(),
	}
	if c.SettingNamed(settingScoped).Bool() {
		rules, err := rulesOf(c.SettingNamed(settingScope))
		if err != nil {
			return nil, err
		}
		if token.Scope, err = access.NewScope("token "+c.Path.Base(), rules); err != nil {
			return nil, err
		}
	}
	if token.from, err = parseNets(c.SettingNamed(SettingFrom).Text()); err != nil {
		return nil, err
	}
	if token.login, err = t.openLogin(ctx, c); err != nil {
		return nil, err
	}
	if last, there := t.tree.Read(model.Address{Path: c.Path, Name: variableUsed}); there {
		token.used = last.Sample.Value.Time()
		token.published = true
	}
	if last, there := t.tree.Read(model.Address{Path: c.Path, Name: VariableUsedFrom}); there {
		token.address = last.Sample.Value.Text()
	}
	return token, nil
}

// tokenContexts returns the token contexts at /users/NAME/tokens/ID.
func tokenContexts(t *tree.Tree) []tree.Context {
	var found []tree.Context
	t.Walk(controller.UsersPath, nil, func(c *tree.Context) bool {
		if controller.Own(c) && c.Schema.Kind == controller.KindToken && c.Path.Depth() == controller.UsersPath.Depth()+3 {
			found = append(found, *c)
		}
		return true
	})
	return found
}
