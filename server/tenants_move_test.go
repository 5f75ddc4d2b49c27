package server

import (
	"bytes"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/config"
	"banyan/store"
	"banyan/tree"
)

// staysAtTheSource lists the record spaces that may name a tenant after it has moved away, and why.
var staysAtTheSource = map[string]string{
	"changes": "the log of changes is the node's, and expires",
}

// afterReload waits until a node ends in order to be loaded again, and runs it as a Server would.
func (r *running) afterReload() *running {
	r.t.Helper()
	r.eventually(func() string { return r.cfg.Name + " to reload" }, r.reloading.Load)
	return runNodeWith(r.t, r.dir, r.password, func(cfg *config.Config) { cfg.Name, cfg.Console = r.cfg.Name, http.NotFoundHandler() })
}

var anyID = regexp.MustCompile(`[0-9a-f]{64}(/\d+-[0-9a-f]{16}/\d+)?`)

// settingsBelow lists what a worker has stored in a tenant's contexts, with the secrets and without IDs.
func (r *running) settingsBelow(tenant string) (lines []string) {
	var all []tree.Context
	r.Tree().Walk(model.MustPath(tenant), nil, func(c *tree.Context) bool {
		all = append(all, *c)
		return true
	})
	for _, c := range all {
		if c.Schema.Kind == "open-alert" || strings.Contains(c.Path.String(), "/incidents/") { // they change by themselves
			continue
		}
		line := fmt.Sprint(c.Path, " ", c.Schema.Kind, " ", c.Label, " ", []byte(c.Extra))
		for _, s := range c.Schema.Settings {
			value := c.SettingNamed(s.Name)
			if s.Secret {
				value, _ = r.store.Secret(r.t.Context(), c.ID, s.Name)
			}
			line += " " + s.Name + "=" + value.String()
		}
		lines = append(lines, anyID.ReplaceAllString(line, "ID"))
	}
	slices.Sort(lines)
	return lines
}

// TestTenantMovesWithEveryFeature fails for a feature whose records do not name their owner, so that a move
// would leave them behind.
func TestTenantMovesWithEveryFeature(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	globex := c.addTenant("globex")
	c.ok(c.token, "call "+globex.own+"/users:add", "name="+secretWord)
	c.ok(globex.token, "create "+globex.home+"/devices/pump simulator")
	c.plantFeatures(globex)
	c.until("/tenants/globex:state", "ok")
	before := c.worker.settingsBelow(globex.own)
	target := c.addWorker("w2")

	c.ok(c.token, "call /tenants/globex:move", "worker=w2", "same_addresses=true")
	source := c.worker.afterReload()
	target = target.afterReload()
	c.until("/tenants/globex:moving_to", "")
	c.until("/tenants/globex:worker", "w2")

	after := target.settingsBelow(globex.own)
	for _, line := range before {
		if !slices.Contains(after, line) {
			t.Errorf("the target lacks %s", line)
		}
	}
	err := source.store.AllRecords(t.Context(), func(r store.PutRecord) {
		text := []byte(r.Key + string(r.Value))
		if staysAtTheSource[r.Space] == "" && (bytes.Contains(text, []byte(globex.own)) || bytes.Contains(text, []byte(secretWord))) {
			t.Errorf("the source still has the record %s %s: %.300q", r.Space, r.Key, r.Value)
		}
	})
	if err != nil || len(before) < 20 {
		t.Errorf("%d contexts were compared: %v", len(before), err)
	}
}
