package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/tree"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// refusals are the errors with which a token endpoint refuses one grant. Any other is about the node's
// client or the provider itself.
var refusals = []string{"invalid_grant", "access_denied", "interaction_required", "login_required", "consent_required"}

const (
	reasonRefused = "the identity provider no longer confirms the user"

	// minMassRefusal is the number of refresh tokens whose simultaneous refusal is not believed if none is accepted.
	minMassRefusal = 2
	// maxFailures ends a review at a provider that has answered nothing so far.
	maxFailures = 20
)

// errNoGroups means that a provider accepts a refresh token, but then says nothing about groups.
var errNoGroups = errors.New("the provider sends no groups for a refresh token")

// monitorProviders reviews the users of OpenID Connect providers, at the start and then periodically,
// until ctx ends.
func (s *SSO) monitorProviders(ctx context.Context, list func(context.Context) []tree.Context) error {
	due := map[model.ContextID]time.Time{}
	for running := true; running; running = backoff.Sleep(ctx, monitorTick) {
		next := map[model.ContextID]time.Time{}
		for _, provider := range list(ctx) {
			now := s.cfg.Now()
			next[provider.ID] = due[provider.ID]
			if !now.Before(due[provider.ID]) || !isReviewed(&provider) {
				s.publishReview(ctx, &provider)
				next[provider.ID] = now.Add(reviewEvery)
			}
		}
		due = next
	}
	return nil
}

func (s *SSO) ownProviders(context.Context) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(s.cfg.Tree, folder), func(c tree.Context) bool { return c.Schema.Kind != kindOIDC })
}

func (s *SSO) publishReview(ctx context.Context, provider *tree.Context) {
	err := s.reviewProvider(ctx, provider)
	problem := ""
	switch {
	case ctx.Err() != nil:
		return
	case errors.Is(err, errKnowsNobody):
		problem = problemNobody
	case err != nil:
		problem = problemRefresh
	}

	if err != nil && s.cfg.Variable(provider.Path, variableProblem).Text() != problem {
		s.log.Warn("an identity provider does not work", "path", provider.Path, "error", err)
	}
	s.cfg.PublishText(provider, variableProblem, problem)
}

// reviewProvider makes the users that have a refresh token follow their provider.
func (s *SSO) reviewProvider(ctx context.Context, provider *tree.Context) error {
	if !isReviewed(provider) {
		return nil
	}
	answers, failure := s.askAboutAll(ctx, provider)
	external := s.cfg.Auth.External
	knowsNobody := allUnknown(answers) >= minMassRefusal
	noneKnown := !slices.ContainsFunc(answers, func(a answer) bool { return !a.unknown })
	for i := range answers {
		a := &answers[i]
		staysDoubted := a.who.Doubted && (noneKnown || a.reason == reasonRefused)
		var err error
		switch {
		case a.unknown && knowsNobody, staysDoubted:
			err = external.Doubt(ctx, a.who)
		case a.reason == reasonRefused:
			err = external.Pause(ctx, a.who, a.reason)
		default:
			err = s.follow(ctx, provider, a)
		}
		failure = cmp.Or(failure, err)
	}

	stillDoubted := noneKnown && slices.ContainsFunc(answers, func(a answer) bool { return a.who.Doubted })
	if knowsNobody || stillDoubted {
		return errKnowsNobody
	}
	return failure
}

// askAboutAll returns the answers that a provider has given, and a failure if it has not given all.
func (s *SSO) askAboutAll(ctx context.Context, provider *tree.Context) (answers []answer, failure error) {
	external := s.cfg.Auth.External
	users, err := external.ToReview(ctx, provider, issuerOf(provider))
	if err != nil {
		return nil, err
	}

	users = slices.DeleteFunc(users, func(who auth.Reviewed) bool { return who.RefreshToken == "" })
	for i := range users {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		a, err := s.askProvider(ctx, provider, &users[i])
		switch {
		case err == nil:
			answers = append(answers, a)
		case errors.Is(err, errNoGroups):
			failure = cmp.Or(external.Doubt(ctx, &users[i]), failure)
		case len(answers) == 0 && i >= maxFailures:
			return nil, err
		default:
			failure = err
		}
	}
	return answers, failure
}

// askProvider redeems a user's refresh token, and returns what the claims say.
func (s *SSO) askProvider(ctx context.Context, provider *tree.Context, who *auth.Reviewed) (answer, error) {
	// A stop does not interrupt it, because the provider may have replaced the token by then.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), providerTimeout)
	defer cancel()
	c, err := s.clientOf(ctx, provider)
	if err != nil {
		return answer{}, err
	}

	ctx = oidc.ClientContext(ctx, c.http)
	tokens, err := c.oauth.TokenSource(ctx, &oauth2.Token{RefreshToken: who.RefreshToken}).Token()
	if refusal, is := errors.AsType[*oauth2.RetrieveError](err); is && slices.Contains(refusals, refusal.ErrorCode) {
		return answer{who: who, unknown: true, reason: reasonRefused}, nil
	}
	if err != nil {
		return answer{}, fmt.Errorf("redeeming the refresh token of %s: %w", who.Name, err)
	}
	if err := s.cfg.Auth.External.Rotate(ctx, who, tokens.RefreshToken); err != nil {
		return answer{}, err
	}

	claim := provider.SettingNamed(settingGroupsClaim).Text()
	user, err := c.refreshed(ctx, tokens, who.Subject, claim, s.cfg.Now)
	if err != nil {
		return answer{}, err
	}
	groups, _ := user.source(claim).groups(claim)
	roles := rolesFor(s.cfg.Tree, provider, groups)
	switch missing := user.source(claim).find(claim) == nil; {
	case user.withheld(claim), missing && user.token == nil:
		return answer{}, errNoGroups
	case missing: // some providers leave out an empty claim, so only a sign-in can tell
		return answer{who: who, unknown: true, reason: reasonRefused}, nil
	case len(roles) == 0:
		return answer{who: who, unknown: true, reason: auth.ReasonNoRole}, nil
	}
	return answer{who: who, roles: roles}, nil
}

// refreshed returns the claims that a refresh has brought. The ID token is optional there.
func (c *client) refreshed(ctx context.Context, tokens *oauth2.Token, subject, groupsClaim string, now func() time.Time) (*person, error) {
	user := &person{}
	if raw, _ := tokens.Extra("id_token").(string); raw != "" {
		id, all, err := c.verify(ctx, tokens, now)
		if err != nil {
			return nil, err
		}
		if id.Subject != subject {
			return nil, errOtherSubject
		}
		user.token = all
	}
	if user.token.isComplete(groupsClaim) {
		return user, nil
	}

	var err error
	user.userInfo, err = c.userInfo(ctx, tokens, subject)
	return user, err
}
