// Package displays provides wall displays: contexts that hold a playlist, and a view-only credential
// for each. It does not draw or rotate anything: the console does that.
//
// A credential has a prefix and a record space of its own, so a release without displays rejects it
// instead of taking it for a session or an API token.
package displays

import (
	"context"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	kind = "display"

	settingPaths    = "paths"
	settingPlaylist = "playlist"
	settingDwell    = "dwell"

	functionIssue  = "issue"
	functionRevoke = "revoke"
)

var folder = model.MustPath("/displays")

var schema = model.Schema{
	Kind: kind, Description: "A wall display that shows a playlist without a user. It can only view.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "the display goes blank",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: "an undo publishes nothing",
	},
	Form: model.Form{
		{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true, Example: "/devices"},
		{Setting: "playlist", Basic: true, Syntax: model.SyntaxCode},
		{Setting: "dwell", Min: "2s", Max: "24h"},
	},
	Settings: []model.Setting{
		model.Option(settingPaths, model.CoversSubtrees, model.String(""), "What it may see: paths, each with everything below it, or patterns, separated by commas.").AtItsNode(),
		model.Option(settingPlaylist, model.HoldsSubtrees, model.String("situation"), "Views and dashboard paths, separated by commas, each with an optional duration: situation 1m, /dashboards/plant."),
		model.Option(settingDwell, model.Plain, model.Duration(30*time.Second), "How long an entry without a duration is shown, 2s to 24h."),
	},
	Variables: []model.Variable{
		{Name: "credential", Type: model.TypeString, Description: "valid, none, or suspended while its issuer is disabled."},
		{Name: "issuer", Type: model.TypeString, Description: "The user whose rights limit the credential."},
		{Name: "connected", Type: model.TypeBool, Description: "Whether the credential was used in the last 30 seconds."},
		{Name: "used_from", Type: model.TypeString, Description: "The address that it was last used from since the node started."},
		{Name: "problem", Type: model.TypeString, Description: "Says so if one of its paths matches no context."},
	},
	Functions: []model.Function{{
		Name: functionIssue, Right: model.RightAdminister, Local: true,
		Description: "Generates the display's credential, which is shown only once, and revokes the previous one.",
		Results: []model.Field{
			{Name: "token", Type: model.TypeString, Secret: true, Description: "The credential. Open https://NODE/#display=TOKEN on the display."},
		},
	}, {
		Name: functionRevoke, Right: model.RightAdminister, Local: true, Idempotent: true,
		Description: "Revokes the credential. The display goes blank within a second, and keeps its settings.",
	}},
}

// Module registers the kind and the playlist's route, and enables display credentials in a.
func Module(env controller.Env, a *auth.Auth) controller.Module {
	s := &service{env: env, auth: a, wake: make(chan struct{}, 1), byHash: map[auth.TokenHash]*credential{}}
	a.Displays = s.caller
	return controller.Module{
		Name:   "displays",
		Kinds:  []controller.Declaration{{Schema: schema, Kind: controller.Kind{Controller: s, Folder: folder, Confidential: true}}},
		Start:  s.load,
		Tasks:  []controller.Task{{Name: "displays", Run: s.run}},
		Routes: []controller.Route{s.playlistRoute()},
	}
}

// Check lets only administrators add and remove displays, and validates the settings.
func (s *service) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpCreate && p.Path.Parent() != folder {
		return controller.Misplaced(kind, folder)
	}
	if p.Op != controller.OpSet {
		question := access.Question{Principal: p.By, Entity: access.Entity{Path: p.Path, Kind: kind}, Need: model.RightAdminister}
		if err := p.Rights.Decide(question).Err(p.Op.String(), model.Address{Path: p.Path}); err != nil {
			return err
		}
	}

	p.Done = func() { controller.Signal(s.wake) }
	if p.Op == controller.OpRemove {
		return nil
	}
	scope, err := scopeOf(p.Path, p.After(settingPaths).Text())
	if err != nil {
		return err
	}
	entries, err := parsePlaylist(p.After(settingPlaylist).Text(), p.After(settingDwell).Duration())
	if err != nil {
		return err
	}

	if err := checkVisible(entries, scope); err != nil {
		return err
	}
	if p.Op == controller.OpCreate || p.After(settingPaths).Equal(p.At.SettingNamed(settingPaths)) {
		return nil
	}

	// Whoever holds the credential must not widen it to what only its issuer may see.
	c := s.credentialOf(p.At.ID)
	unrestrictedUser := p.By.Scope == nil && p.By.Link == ""
	if c != nil && unrestrictedUser && c.Issuer == p.By.Chain.Person.Name {
		return nil
	}
	return p.Rights.CanGrant(p.By, scope.Rules())
}

// Call issues or revokes a credential.
func (s *service) Call(ctx context.Context, display *tree.Context, function string, _ []model.Argument, by access.Principal) ([]model.Argument, error) {
	if function == functionRevoke {
		return nil, s.replace(ctx, display, nil)
	}
	token, err := s.issue(ctx, display, by)
	if err != nil {
		return nil, err
	}
	return []model.Argument{{Name: "token", Value: model.String(token)}}, nil
}
