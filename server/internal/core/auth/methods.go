package auth

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// The node's functions for managing how users sign in.
const (
	FunctionSignInMethods = "sign_in_methods"
	FunctionResetTOTP     = "reset_totp"
)

var methodsFunction = model.Function{
	Name: FunctionSignInMethods, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Lists how each user signs in: with a password, with TOTP as well, or through a provider.",
	Results:     []model.Field{{Name: "users", Type: model.TypeTable, Description: "One row for each user that the caller may see."}},
}

var resetTOTPFunction = model.Function{
	Name: FunctionResetTOTP, Right: model.RightAdminister, Local: true, Idempotent: true,
	Description: "Turns off TOTP for another user who has lost the device and the recovery codes, and ends their sessions.",
	Parameters:  []model.Field{{Name: "user", Type: model.TypeString, Description: "The user's name."}},
}

var methodColumns = []model.Column{
	{Name: "user", Type: model.TypeString}, {Name: "method", Type: model.TypeString}, {Name: "detail", Type: model.TypeString},
	{Name: "status", Type: model.TypeString},
}

func (a *Auth) listMethods(ctx context.Context, by access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	secrets, err := a.Sessions.store.SecretsSet(ctx)
	if err != nil {
		return nil, err
	}
	table := &model.Table{Columns: methodColumns}
	decider := a.Policies.Decider()
	for _, user := range controller.DirectlyBelow(a.Policies.Tree, controller.UsersPath) {
		if user.Schema.Kind != controller.KindUser || !controller.Sees(decider, by, &user) {
			continue
		}
		b, err := a.External.bindingOf(ctx, user.ID)
		if err != nil {
			return nil, err
		}
		status, err := a.External.statusOf(ctx, user.ID)
		if err != nil {
			return nil, err
		}

		method, detail := "password", ""
		switch f, err := a.Sessions.factors.load(ctx, user.ID); {
		case b.Provider != "":
			method, detail = "single sign-on", b.Provider+", subject "+b.Subject
		case err != nil:
			method, detail = "password and TOTP", err.Error()
		case f != nil:
			method = "password and TOTP"
			detail = strconv.Itoa(len(f.Recovery)) + " recovery codes left"
		case !slices.Contains(secrets[user.ID], SettingPassword):
			method = "tokens only"
		}
		table.Rows = append(table.Rows, []model.Value{model.String(user.Path.Base()), model.String(method), model.String(detail), model.String(status)})
	}
	slices.SortFunc(table.Rows, func(a, b []model.Value) int { return strings.Compare(a[0].Text(), b[0].Text()) })
	return []model.Argument{{Name: "users", Value: model.TableValue(table)}}, nil
}

// resetTOTP takes the same rights as setting the user's password.
func (a *Auth) resetTOTP(ctx context.Context, by access.Principal, g controller.Arguments) ([]model.Argument, error) {
	name := g.Text("user", "")
	decider := a.Policies.Decider()
	path, err := controller.UsersPath.Child(name)
	if err != nil {
		return nil, err
	}
	const op = "reset TOTP of"
	question := access.Question{Principal: by, Entity: access.Entity{Path: path, Kind: controller.KindUser}, Need: model.RightAdminister}
	if err := decider.Decide(question).Err(op, model.Address{Path: path}); err != nil {
		return nil, err
	}
	user, there := a.Policies.Tree.Lookup(path)
	if !there || !controller.Own(&user) || user.Schema.Kind != controller.KindUser {
		return nil, access.NotFound(op, model.Address{Path: path})
	}
	if name == by.Chain.Person.Name {
		return nil, &model.Error{Kind: model.KindDenied, Detail: "turning off your own TOTP takes a code", Remedy: "use `banyan totp off`"}
	}
	rules, err := PolicyRules(a.Policies, &user)
	if err == nil {
		err = decider.CanGrant(by, rules)
	}
	if err != nil {
		return nil, err
	}
	s := a.Sessions
	s.factors.mu.Lock()
	defer s.factors.mu.Unlock()
	if err := s.factors.save(ctx, user.ID, nil); err != nil {
		return nil, err
	}
	s.endOf(name)
	return nil, s.Sync(ctx)
}

// dropOrphans deletes the records of users who were removed. They grant nothing meanwhile, because
// a new user of the same name has another ID.
func (a *Auth) dropOrphans(ctx context.Context) error {
	env, users := a.External.env, map[string]bool{}
	for _, user := range controller.DirectlyBelow(env.Tree, controller.UsersPath) {
		users[user.ID.String()] = true
	}
	var orphans []store.Change
	var err error
	for _, space := range []string{totpSpace, bindingSpace, standingSpace, disabledSpace, refusedSpace} {
		if err == nil {
			err = env.Store.Records(ctx, space, "", func(key string, _ []byte) error {
				if !users[key] {
					orphans = append(orphans, store.DeleteRecord{Space: space, Key: key})
				}
				return nil
			})
		}
	}
	if err == nil {
		err = commitInParts(ctx, env.Commits, orphans)
	}
	if err != nil && ctx.Err() == nil { // a full disk must not keep the node from starting
		env.Log.Warn("sign-in records of removed users were not deleted", "error", err)
	}
	return nil
}

// commitInParts commits any number of changes that do not depend on each other.
func commitInParts(ctx context.Context, commits *controller.Commits, changes []store.Change) error {
	for some := range slices.Chunk(changes, sessionsInCommit) {
		if _, err := commits.Do(ctx, store.Commit{Changes: some}); err != nil {
			return err
		}
	}
	return nil
}
