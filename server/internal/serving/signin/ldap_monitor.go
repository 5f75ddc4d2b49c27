package signin

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	checkEvery  = time.Minute
	reviewEvery = 10 * time.Minute // of all users of a provider
	// retryReaderAfter keeps the checks from locking an account whose password has changed.
	retryReaderAfter = 15 * time.Minute
	monitorTick      = 5 * time.Second
)

// Values of the variable problem. More users see it than see the settings, so it quotes nothing.
const (
	problemConnect = "no server can be reached and bound to"
	problemReader  = "bind_dn and bind_password are refused"
	problemSearch  = "users or groups cannot be searched"
	problemGroup   = "a mapped group cannot be read"
	problemNobody  = "it suddenly knows none of its users"
	problemRefresh = "it cannot be asked about its users"
)

// schedule says when a directory is next checked, and when its users are next reviewed. Both are
// due at first, so neither a restart nor a failover puts them off.
type schedule struct {
	check, review time.Time
}

// after returns the schedule that follows a check. A review that has failed stays due.
func (d schedule) after(now time.Time, problem string) schedule {
	d.check = now.Add(checkEvery)
	if problem == problemReader {
		d.check = now.Add(retryReaderAfter)
	}
	worked := problem == "" || problem == problemGroup
	if worked && !now.Before(d.review) {
		d.review = now.Add(reviewEvery)
	}
	return d
}

func (s *SSO) observe(changed []tree.Context, _ []tree.Tombstone) {
	if slices.ContainsFunc(changed, func(c tree.Context) bool { return c.Schema.Kind == kindLDAP }) {
		controller.Signal(s.wake)
	}
}

// monitor publishes the problems of directories, and reviews their users, until ctx ends.
func (s *SSO) monitor(ctx context.Context) error {
	schedules := map[model.ContextID]schedule{}
	for {
		schedules = s.checkDue(ctx, schedules)
		var tick <-chan time.Time
		if len(schedules) > 0 {
			tick = time.After(monitorTick)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-s.wake:
			clear(schedules)
		case <-tick:
		}
	}
}

// checkDue checks the enabled directories that are due, and returns their new schedules.
func (s *SSO) checkDue(ctx context.Context, before map[model.ContextID]schedule) map[model.ContextID]schedule {
	after := map[model.ContextID]schedule{}
	for _, provider := range controller.DirectlyBelow(s.cfg.Tree, folder) {
		if provider.Schema.Kind != kindLDAP {
			continue
		}
		if !provider.SettingNamed(settingEnabled).Bool() {
			s.cfg.PublishText(&provider, variableProblem, "")
			continue
		}

		due, now := before[provider.ID], s.cfg.Now()
		if !now.Before(due.check) {
			problem, err := s.checkDirectory(ctx, &provider, !now.Before(due.review))
			if ctx.Err() != nil {
				break
			}
			if err != nil && s.cfg.Variable(provider.Path, variableProblem).Text() != problem {
				s.log.Warn("a directory does not work", "path", provider.Path, "error", err)
			}
			s.cfg.PublishText(&provider, variableProblem, problem)
			due = due.after(now, problem)
		}
		after[provider.ID] = due
	}
	return after
}

// checkDirectory returns a directory's problem with its cause. It reviews users only at a directory
// that has passed the check: one that hides its entries would seem to have lost them all.
func (s *SSO) checkDirectory(ctx context.Context, provider *tree.Context, review bool) (problem string, err error) {
	d, err := s.openDirectory(ctx, provider, providerTimeout)
	if errors.Is(err, errReaderRefused) {
		return problemReader, err
	}
	if err != nil {
		return problemConnect, err
	}
	defer d.close()

	unreadable, err := d.check()
	if err == nil && review {
		err = s.reviewUsers(ctx, d, unreadable)
	}
	switch {
	case errors.Is(err, errKnowsNobody):
		return problemNobody, err
	case err != nil:
		return problemSearch, err
	case len(unreadable) > 0:
		return problemGroup, cannotRead(unreadable[0])
	}
	return "", nil
}
