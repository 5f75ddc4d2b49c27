package targets

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/net/egress"
	"banyan/internal/prometheus/promtargets"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// maxDetail is the maximum size of the variable detail, in characters.
const maxDetail = 1000

// list is one context of the kind. It cannot move, so its path is fixed.
type list struct {
	*module
	id        model.ContextID
	path      model.Path
	running   bool
	interrupt func()          // ends the current round
	changed   chan struct{}   // its settings have changed
	removed   chan struct{}   // closed when the list is removed
	asked     chan chan error // calls of refresh

	// Only its goroutine uses the rest. It is a cache, so it may be lost in a failover.
	version  model.Version                     // the version of the list for which checked and refused are valid
	checked  map[model.ContextID]model.Version // devices whose secrets are known to be right
	refused  map[promtargets.Target]refusal
	lastRead model.Value
	dropped  model.Value
}

// refresh makes the devices match the source, and returns when to do that again.
func (l *list) refresh(ctx context.Context) (time.Duration, error) {
	c, exists := l.Tree.Lookup(l.path)
	if !exists || c.ID != l.id {
		return time.Second, model.Errorf(model.KindNotFound, "the list was removed")
	}
	if c.Version != l.version {
		l.version = c.Version
		l.checked = map[model.ContextID]model.Version{}
		l.refused = nil
	}
	problems, err := l.syncDevices(ctx, &c)
	state, detail := stateOK, ""
	switch {
	case err != nil:
		state, detail = stateFailing, err.Error()
	case len(problems) > 0:
		state, detail = stateIncomplete, summary(problems)
	}
	detail = strings.ToValidUTF8(fmt.Sprintf("%.*s", maxDetail, secrettext.Masked(detail)), "?")
	if ctx.Err() == nil {
		l.publish(state, detail)
	}
	if state == stateOK {
		return c.SettingNamed("refresh_interval").Duration(), nil
	}
	return c.SettingNamed("refresh_interval").Duration(), model.Errorf(model.KindInvalid, "%s", detail)
}

func summary(problems []string) string {
	if len(problems) == 1 {
		return problems[0]
	}
	return fmt.Sprintf("%d problems: %s", len(problems), strings.Join(problems[:min(len(problems), 3)], "; "))
}

// syncDevices reads the sources and applies them. While one cannot be read, no device is removed,
// because it may belong to that source. Credentials can still be withdrawn from it.
func (l *list) syncDevices(ctx context.Context, c *tree.Context) (problems []string, err error) {
	s, err := l.settingsOf(ctx, c)
	if err != nil {
		return nil, err
	}
	author, err := runas.ParseWatcher(s[runas.SettingPrincipal].Text())
	if err != nil || !author.Present(l.Tree, l.Router.Decider(), l.path, Kind) {
		return nil, errors.New("its author " + s[runas.SettingAuthor].Text() + " is gone or may not see it: change a setting to become the author")
	}

	found, failures := l.load(ctx, s)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}

	r := &round{list: l, settings: s, author: author.Principal, partial: len(failures) > 0, invalid: map[identity]bool{}}
	for _, t := range found.Invalid {
		r.invalid[identity{t.Job, withoutSecrets(t.Instance), ""}] = true
		r.problems = append(r.problems, t.Err.Error())
	}
	for i := range found.Targets {
		t := &found.Targets[i]
		t.Instance, t.Labels = withoutSecrets(t.Instance), withoutSecrets(t.Labels)
	}
	r.apply(ctx, found.Targets, controller.DirectlyBelow(l.Tree, l.path))
	if r.partial {
		return nil, errors.New(summary(append(failures, r.problems...)))
	}

	l.lastRead = model.Instant(model.TimeOf(l.Now()))
	l.dropped = model.Int64(int64(found.Dropped))
	return r.problems, nil
}

// load returns the targets of the sources that can be read, and what is wrong with the others.
func (l *list) load(ctx context.Context, s devices.Settings) (found promtargets.Result, failures []string) {
	job, err := jobOf(s, l.path.Base())
	if err != nil {
		return found, []string{err.Error()}
	}
	if isolation.Root.Contains(l.path) {
		ctx = egress.With(ctx, isolation.Egress(l.Tree, l.path))
	}

	d := discover(ctx, s)
	found, err = job.Targets(ctx, d.groups)
	switch {
	case err != nil:
		return found, append(d.failures, err.Error())
	case len(found.Targets) == 0 && len(found.Invalid) > 0: // a broken generator or rule, rather than an empty list
		return found, append(d.failures, "no target is valid")
	}
	return found, d.failures
}

func (l *list) publish(state, detail string) {
	c, exists := l.Tree.Lookup(l.path)
	if !exists || c.ID != l.id {
		return
	}
	if detail != "" && detail != l.Variable(l.path, "detail").Text() {
		l.Log.Warn("a list of targets has a problem", "path", l.path, "state", state, "detail", detail)
	}
	var batch tree.Batch
	count := len(controller.DirectlyBelow(l.Tree, l.path))
	for i, v := range []model.Value{model.String(state), model.String(detail), model.Int64(int64(count)), l.lastRead, l.dropped} {
		if !v.IsNone() {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.TimeOf(l.Now())})
		}
	}
	l.Tree.Publish(&batch)
}
