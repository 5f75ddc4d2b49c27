package auth

import (
	"context"
	"maps"
	"time"

	"banyan/model"
)

// Variables of a token whose user signs in through a provider.
const (
	variablePaused  = "paused"
	variableProblem = "problem"
)

const (
	// pauseNotice is how long before its pause a token that is in use has a problem.
	pauseNotice = 7 * 24 * time.Hour
	// inUseFor is how long after its last use a token counts as in use. It covers a monthly job.
	inUseFor = 32 * 24 * time.Hour
)

const hintPaused = "Have its user sign in. Give a program a token of a local user, which never pauses."

// Paused returns why a token is paused, or "".
func (t *Tokens) Paused(token *apiToken) string {
	user, _ := EnabledUser(t.tree, token.User)
	return t.external.paused(user.ID)
}

// pauseProblem returns the text of the alert about a token that is in use, and is paused or soon will be.
func (t *Tokens) pauseProblem(token *apiToken) string {
	user, _ := EnabledUser(t.tree, token.User)
	at, reason := t.external.pauseOf(user.ID)
	if at.IsZero() {
		return ""
	}
	token.mu.Lock()
	used := token.used
	token.mu.Unlock()

	now := t.reached()
	inUse := used != 0 && now.Sub(used.Std()) < inUseFor
	expiresFirst := t.Expired(token.Expires) || token.Expires <= model.TimeOf(at)
	switch {
	case !inUse, expiresFirst, at.Sub(now) > pauseNotice:
		return ""
	case now.Before(at):
		return "pauses on " + at.UTC().Format("2006-01-02 at 15:04 UTC") + " unless " + token.User + " signs in"
	}
	return "is paused until " + token.User + " signs in: " + reason
}

// publishPauses updates the variables paused and problem. They get no value until there is something to say.
func (t *Tokens) publishPauses(ctx context.Context) {
	t.mu.Lock()
	if t.Stale {
		t.read(ctx)
	}
	known := maps.Clone(t.known)
	t.mu.Unlock()

	env := &t.external.env
	for _, token := range known {
		paused := t.Paused(token)
		if paused == "" && t.IsHeld(token) {
			paused = "held since a restore, so it only delivers readings and events"
		}
		for variable, text := range map[string]string{variablePaused: paused, variableProblem: t.pauseProblem(token)} {
			shown, _ := t.tree.Read(model.Address{Path: token.Path, Name: variable})
			if text == "" && shown.Sample.Value.IsNone() {
				continue
			}
			if c, there := t.tree.Lookup(token.Path); there {
				env.PublishText(&c, variable, text)
			}
		}
	}
}
