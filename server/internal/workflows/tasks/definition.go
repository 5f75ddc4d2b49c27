package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/condition"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/tree"
)

const maxRetryDelay = time.Hour

// definition is one version of a task's settings.
type definition struct {
	tree.Context
	logEnds [model.Logs]model.EventKey // when it was saved: a new event trigger begins here
}

func (d *definition) text(name string) string { return strings.TrimSpace(d.SettingNamed(name).Text()) }
func (d *definition) number(name string) int  { return int(d.SettingNamed(name).Int64()) }
func (d *definition) enabled() bool           { return d.SettingNamed(settingEnabled).Bool() }

// trigger returns a trigger's setting, which counts as empty while the task is disabled.
func (d *definition) trigger(name string) string {
	if !d.enabled() {
		return ""
	}
	return d.text(name)
}

// backoff is the pause after a number of failed attempts.
func (d *definition) backoff(attempts int) time.Duration {
	return backoff.Policy{First: d.SettingNamed(settingRetryDelay).Duration(), Max: maxRetryDelay}.Exact(attempts)
}

// bounds are the ranges of the numeric settings.
var bounds = map[string][2]model.Value{
	settingCatchUp:     {model.Duration(time.Minute), model.Duration(720 * time.Hour)},
	settingTimeout:     {model.Duration(100 * time.Millisecond), model.Duration(time.Hour)},
	settingRetryDelay:  {model.Duration(10 * time.Millisecond), model.Duration(maxRetryDelay)},
	settingMemory:      {model.Int64(16), model.Int64(1024)},
	settingConcurrency: {model.Int64(1), model.Int64(maxProcesses / 2)},
	settingRateLimit:   {model.Int64(1), model.Int64(60_000)},
	settingRetries:     {model.Int64(0), model.Int64(20)},
	settingKeepRuns:    {model.Int64(1), model.Int64(1000)},
}

// Check refuses settings that cannot run. Any change but disabling makes the editor the author.
func (s *Service) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if p.Op == controller.OpCreate && !root.Contains(p.Path.Parent()) {
		return &model.Error{Kind: model.KindInvalid, Detail: "a task must be below " + root.String(), Remedy: "choose a path like /tasks/NAME"}
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}
	disabling := len(p.Settings) == 1 && p.Settings[0].Name == settingEnabled && !p.After(settingEnabled).Bool()
	if p.Op == controller.OpSet && (disabling || len(p.Settings) == 0) {
		return nil
	}
	for _, setting := range schema.Settings {
		if err := s.checkSetting(setting.Name, p.After(setting.Name)); err != nil {
			return &model.Error{Kind: model.KindInvalid, Name: setting.Name, Err: err}
		}
	}
	return runas.Sign(p)
}

func (s *Service) checkSetting(name string, v model.Value) (err error) {
	if b, bounded := bounds[name]; bounded {
		if n := int64(v.Bits()); n < int64(b[0].Bits()) || n > int64(b[1].Bits()) {
			return fmt.Errorf("it must be from %s to %s", b[0], b[1])
		}
		return nil
	}
	text := strings.TrimSpace(v.Text())
	if text == "" {
		return nil
	}

	switch name {
	case settingScript:
		err = script.Check(v.Text())
	case settingSchedule:
		_, err = schedule.Next(text, s.cfg.Now())
	case settingTimezone:
		_, err = schedule.ParseZone(text)
	case settingOnEvent:
		_, err = condition.Parse(text)
	case settingOnAlert, settingOnClear:
		_, err = controller.ParsePatterns(name, text)
	case settingQueue:
		_, err = model.ParsePath(text)
	}
	return err
}

var errNoAuthor = &model.Error{
	Kind: model.KindDenied, Detail: "the task's author no longer exists or may not see it", Remedy: "change any setting to become its author",
}

// authorOf returns the principal that is stored in a task or a run, if that user is still there.
func (s *Service) authorOf(stored string, path model.Path) (access.Principal, error) {
	a, err := runas.Parse(stored)
	if err != nil || !a.Present(s.cfg.Tree, s.cfg.Router.Decider(), path, kind) {
		return access.Principal{}, errNoAuthor
	}
	return a.Principal, nil
}

func (s *Service) author(d *definition) (access.Principal, error) {
	return s.authorOf(d.text(runas.SettingPrincipal), d.Path)
}

// authorProblem says why a task cannot run on its triggers, or is empty. A task without triggers has
// no such problem, because its caller sees the failure.
func (s *Service) authorProblem(c *tree.Context) string {
	d := &definition{Context: *c}
	triggers := []string{settingSchedule, settingOnEvent, settingOnAlert, settingOnClear, settingQueue}
	unattended := slices.ContainsFunc(triggers, func(name string) bool { return d.trigger(name) != "" })
	if _, err := s.author(d); unattended && err != nil {
		return runas.Gone
	}
	return ""
}

var everything = []access.Rule{{Pattern: model.MustPattern("/**"), Right: model.RightAdminister}}

// hasAuthorsRights reports whether a principal has all rights of a stored author, as the same user or
// as an administrator. It then gains nothing by running that author's script or reading its output.
func (s *Service) hasAuthorsRights(who access.Principal, stored string, path model.Path) bool {
	if who.Link == "" && s.cfg.Router.Decider().CanGrant(who, everything) == nil {
		return true
	}
	author, err := s.authorOf(stored, path)
	sameUser := err == nil && who.Link == author.Link && who.Chain.String() == author.Chain.String()
	scopeHere := who.Scope == nil || author.Scope != nil && fmt.Sprint(who.Scope.Rules()) == fmt.Sprint(author.Scope.Rules())
	scopeAbove := who.Author == author.Author || who.Restriction != nil && !who.Restriction.Scoped
	return sameUser && scopeHere && scopeAbove
}
