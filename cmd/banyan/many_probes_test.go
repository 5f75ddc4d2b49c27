package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"banyan/internal/testing/needs"
)

const shopSettings = `version: 1
path: /
contexts:
  /devices/switch:
    kind: snmp
    settings: {address: "127.0.0.1:1", enabled: false, community: {secret: community}}
`

// shops is a headquarters with an assignment for all sites, and an image from which probes start.
type shops struct {
	machine
	image fstest.MapFS
}

func newShops(t *testing.T, flags ...string) *shops {
	s, at := &shops{machine: newMachine(t)}, reserveAddresses(t, "127.25.0.4", 2)
	s.startHeadquarters(at[0], at[1])
	invite := strings.Fields("invite shops --as consumer --uses 500 --expires 2160h --mount /sites/{name}")
	s.image = fstest.MapFS{"token": {Data: []byte(s.atHQ("banyan1.", append(invite, flags...)...))}, "password": {Data: []byte(firstPassword)}}
	s.atHQ("created", "create", "/fleet/shops", "fleet-assignment", "sites=/sites/*", "file="+shopSettings, "secrets=community: s3cret")
	return s
}

func (s *shops) atHQ(want string, args ...string) string {
	s.t.Helper()
	return s.eventually(want, append([]string{"--profile", "hq"}, args...)...)
}

// boot starts a copy of the image. Only the ports differ, since the probes share a machine.
func (s *shops) boot(probe machine) {
	if err := os.CopyFS(probe.dir, s.image); err != nil {
		s.t.Fatal(err)
	}
	at := reserveAddresses(s.t, "127.25.0.4", 2)
	probe.start([]string{
		"BANYAN_INIT_DIR=node", "BANYAN_INIT_NAME=shop", "BANYAN_INIT_TOKEN_FILE=token", "BANYAN_INIT_PASSWORD_FILE=password",
		"BANYAN_INIT_RIGHT=configure", "BANYAN_INIT_SECRETS=true", "BANYAN_INIT_ACCEPT_FLEET=true", "BANYAN_INIT_UNKNOWN=" + firstPassword,
	}, "bootstrap", "--api", at[0], "--links", at[1])
}

func TestHeavyFleetTwentyProbesFromOneImage(t *testing.T) {
	needs.Time(t)
	s := newShops(t)
	var probes []machine
	for i := range 20 {
		probes = append(probes, newMachine(t))
		s.boot(probes[i])
	}
	for _, probe := range probes {
		probe.finished("node")
	}
	s.atHQ(`"used":"20"`, "invitations", "--json")
	if list := s.atHQ("shop-20", "probes"); strings.Count(list, "waiting") != 20 || strings.Contains(s.atHQ("", "mounts"), "shop") {
		t.Errorf("not all are waiting, or one is mounted:\n%s", list)
	}

	s.atHQ("approved shop-7", "probes", "approve", "shop-7")
	s.atHQ("shop-20", "probes", "approve", "--all")
	s.atHQ(`{"changed":[]}`, "probes", "approve", "--all", "--json")
	s.atHQ("20  good", "get", "/fleet/shops:in_sync")
	for i := 2; i <= 20; i++ {
		s.atHQ(fmt.Sprintf(`"node":"shop-%d"`, i), "nodes", "--json")
	}
}

func TestHeavyFleetAutomaticProbeIsApprovedAndTagged(t *testing.T) {
	needs.Time(t)
	s, probe := newShops(t, "--auto-approve", "--tag", "chain=east"), newMachine(t)
	s.boot(probe)
	s.atHQ("no person has approved the probe shop", "call", "/fleet/shops:status")
	s.atHQ("approved shop", "probes", "approve", "shop")
	s.atHQ("1  good", "get", "/fleet/shops:in_sync")

	s.atHQ("changed", "tags", "/sites/shop", "role=shop")
	s.atHQ("role", "tags", "/sites/shop")
	s.atHQ("east", "tags", "/sites/shop/devices/switch")
	s.atHQ("", "set", "/fleet/shops:site_tags", "role=vault")
	s.atHQ("0  good", "get", "/fleet/shops:matched")
	s.atHQ("changed", "tags", "/sites/shop", "role=vault", "--remove", "chain")
	s.atHQ("1  good", "get", "/fleet/shops:matched")
}

func TestBootstrapWarnsOfUnknownVariables(t *testing.T) {
	t.Parallel()
	out, _ := newMachine(t).banyan([]string{"BANYAN_INIT_PASWORD=" + firstPassword, "BANYAN_INIT_ACCEPT_FLEET=true"}, "bootstrap", "--dir", "node").CombinedOutput()
	if text := string(out); !strings.Contains(text, "BANYAN_INIT_PASWORD is unknown") || strings.Count(text, "Warning") != 1 || strings.Contains(text, firstPassword) {
		t.Errorf("got %s", out)
	}
}
