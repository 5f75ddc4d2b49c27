package cluster

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
)

func TestAVersionOnTrialStoresNoNewKindOrSetting(t *testing.T) {
	var cfg Config
	cfg.Kinds = controller.Kinds{"old": {}, "new": {}}
	afterwards := New(cfg)
	cfg.Releases = releases.NewNode(nil)
	cfg.Releases.SetShared(&releases.Version{Program: "1.0.0", Release: releases.Previous, Kinds: map[string][]string{"old": {"known"}}})
	trial := New(cfg)

	for _, c := range []struct {
		kind, setting string
		isOld         bool
	}{{"old", "known", true}, {"old", "added", false}, {"new", "known", false}} {
		p := &controller.Proposal{Op: controller.OpCreate, Schema: &model.Schema{Kind: c.kind}, Settings: []model.Argument{{Name: c.setting, Value: model.Bool(true)}}}
		if err := trial.Gate(p); (err == nil) != c.isOld || cfg.Releases.CanStore(c.kind, c.setting) != c.isOld {
			t.Errorf("%+v on trial: %v", c, err)
		}
		if err := afterwards.Gate(p); err != nil {
			t.Errorf("%+v after the trial: %v", c, err)
		}
	}
}

func TestNothingIsStoredWhileAMuchOlderMemberMayLead(t *testing.T) {
	var cfg Config
	cfg.Kinds = controller.Kinds{"old": {}}
	cfg.Releases = releases.NewNode(nil)
	cfg.Releases.SetShared(&releases.Version{Program: "0.4.0", Kinds: map[string][]string{"old": {"known"}}})
	p := &controller.Proposal{Op: controller.OpSet, Schema: &model.Schema{Kind: "old"}, Settings: []model.Argument{{Name: "known", Value: model.Bool(true)}}}
	if err := New(cfg).Gate(p); model.KindOf(err) != model.KindConflict {
		t.Errorf("got %v", err)
	}
}
