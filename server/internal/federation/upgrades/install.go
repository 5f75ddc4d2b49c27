package upgrades

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/release"
	"banyan/internal/release/formats"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/upgrades/files"
	"banyan/store"
)

const notOptedIn = "it has not opted in: add the signer's public key to upgrades.keys in its node.yaml, and restart it"

// offer is a release that this node is asked to install.
type offer struct {
	release.Signed
	rollout string

	// evaluateOffer fills in the rest.
	version string
	program release.Program
	before  release.State
}

func signedOf(args controller.Arguments) release.Signed {
	return release.Signed{Manifest: args["manifest"].Text(), Signature: args["signature"].Text()}
}

func offerOf(args controller.Arguments) *offer {
	return &offer{Signed: signedOf(args), rollout: controller.Clip(args["rollout"].Text(), 100)}
}

func answer(state, detail string) []model.Argument {
	return []model.Argument{stringArgument("state", state), stringArgument("detail", detail), stringArgument("platform", release.Platform)}
}

func (s *Service) check(_ context.Context, _ access.Principal, args controller.Arguments) ([]model.Argument, error) {
	s.installing.Lock()
	defer s.installing.Unlock()
	return answer(s.evaluateOffer(offerOf(args))), nil
}

// evaluateOffer returns this node's state for an offered release, and the reason.
func (s *Service) evaluateOffer(o *offer) (state, detail string) {
	m, err := o.Parse()
	switch {
	case err != nil:
		return stateRefused, err.Error()
	case m.Version == s.Version && s.Host.Trial != nil:
		return stateTrial, fmt.Sprintf("it must be linked for %.4g min", s.TrialLength.Minutes())
	case m.Version == s.Version:
		if len(controller.DirectlyBelow(s.Tree, controller.MountsPath)) == 0 { // no site below needs the file
			s.files.Drop(m.Programs[release.Platform].Gzip)
		}
		return stateUpgraded, ""
	case s.Cluster != nil:
		return stateRefused, "it is a cluster: install the package on one member at a time"
	case s.Host.Refusal != "":
		return stateRefused, s.Host.Refusal
	case s.Keys == "":
		return stateRefused, notOptedIn
	}

	if o.version, o.program, err = o.Verify(s.Keys); err != nil {
		return stateRefused, err.Error()
	}

	o.before, _ = s.folder.Load() // a damaged state is reported at the start, and an upgrade replaces it
	switch trial, failed := o.before.Trial, o.before.Failed; {
	case trial != nil && trial.Version == o.version:
		return stateTrial, ""
	case trial != nil:
		return stateRefused, "it is still trying version " + trial.Version
	case failed != nil && failed.Rollout == o.rollout:
		return stateRolledBack, failed.Cause
	case release.Compare(o.version, s.Version) <= 0:
		return stateRefused, fmt.Sprintf("%s is not newer than its version %s", o.version, s.Version)
	case release.Compare(o.version, o.before.Current) < 0:
		return stateRefused, fmt.Sprintf("%s is not newer than its downloaded version %s", o.version, o.before.Current)
	}

	if problem := s.ownStepProblem(o.version); problem != "" {
		return stateRefused, problem
	}

	needed := o.program.Unpacked.Size
	if !s.files.Has(o.program.Gzip) {
		needed += o.program.Gzip.Size
	}
	if err := files.CheckSpace(s.Dir, needed); err != nil {
		return stateRefused, err.Error()
	}
	return stateReady, ""
}

// install unpacks an offered release, and has the node restart with it on trial.
func (s *Service) install(_ context.Context, by access.Principal, args controller.Arguments) ([]model.Argument, error) {
	s.installing.Lock()
	defer s.installing.Unlock()

	o := offerOf(args)
	if state, detail := s.evaluateOffer(o); state != stateReady {
		return answer(state, detail), nil
	}
	if !s.files.Has(o.program.Gzip) {
		return answer(stateRefused, "it has not received the program"), nil
	}

	if err := s.prepareTrial(o); err != nil {
		s.files.DropIfDamaged(o.program.Gzip)
		s.folder.Prune(o.before)
		return answer(stateRefused, err.Error()), nil
	}
	s.Log.Info("restarting for an upgrade", "version", o.version, "by", by.Chain)
	controller.Signal(s.installed)
	return answer(stateTrial, ""), nil
}

func (s *Service) prepareTrial(o *offer) error {
	trial := &release.Trial{Version: o.version, Rollout: o.rollout, Roles: s.linkedRoles()}
	trial.Formats = formats.Set{Program: s.Version, Layouts: store.Layouts(), Kinds: s.Kinds.SettingNames(), Release: releases.Current.String()}

	if err := s.folder.Unpack(o.Signed, s.Keys, s.files.Path(o.program.Gzip)); err != nil {
		return err
	}
	return s.folder.Save(release.State{Current: o.before.Current, Trial: trial})
}

// Upgrading reports whether a new version is about to start, or is on trial.
func (s *Service) Upgrading() bool {
	s.installing.Lock()
	defer s.installing.Unlock()
	state, _ := s.folder.Load() // a damaged state starts no trial
	return s.Host.Trial != nil || state.Trial != nil
}

// linkedRoles returns the roles in which this node has a working link.
func (s *Service) linkedRoles() (roles []string) {
	for _, c := range controller.DirectlyBelow(s.Tree, controller.LinksPath) {
		status, _ := s.Links.Hub.Status(c.Path.Base())
		works := status.State == peering.StateUp || status.State == peering.StatePartial
		if role := links.RoleOf(&c).String(); works && !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}
	return roles
}

// awaitRestart reports on a trial, and stops the node when another version is to start.
func (s *Service) awaitRestart(ctx context.Context) error {
	var reportDue <-chan time.Time
	if s.Host.Trial != nil {
		reportDue = time.Tick(time.Second)
	}

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-reportDue:
			linked := s.linkedRoles()
			s.Host.Report(!slices.ContainsFunc(s.Host.Trial.Roles, func(role string) bool { return !slices.Contains(linked, role) }))
		case <-s.installed:
			if backoff.Sleep(ctx, time.Second) { // lets the response to the install call go out
				s.restart()
			}
		case <-s.Host.Ended:
			s.restart()
		}
	}
}

func (s *Service) restart() {
	s.Links.AnnounceRestart()
	s.Host.Restart()
}
