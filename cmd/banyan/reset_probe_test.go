package main

import (
	"path/filepath"
	"testing"

	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/testing/needs"
)

func TestHeavyFleetResetCopyJoinsWithTheTokenOfItsImage(t *testing.T) {
	needs.Time(t)
	s, probe, at := newShops(t), newMachine(t), reserveAddresses(t, "127.25.0.4", 2)
	boot := func() (stop func()) {
		return probe.start([]string{"BANYAN_INIT_TOKEN=" + string(s.image["token"].Data), "BANYAN_INIT_PASSWORD=" + firstPassword},
			"bootstrap", "--dir", "node", "--name", "shop", "--api", at[0], "--links", at[1], "--right", "configure", "--secrets", "--accept-fleet")
	}
	stop := boot()
	probe.finished("node")
	stop()

	probe.eventually("", "identity", "reset", "--dir", "node", "--name", "bremen")
	boot()
	s.atHQ("approved bremen", "probes", "approve", "bremen")
	s.atHQ("1  good", "get", "/fleet/shops:in_sync")
	if setup.WasReset(filepath.Join(probe.dir, "node")) {
		t.Error("the next start would redeem the invitation again")
	}
}
