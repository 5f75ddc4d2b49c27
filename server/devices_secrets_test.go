package server

import (
	"strings"
	"testing"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestSecretsAreNotLedAway checks that a user who may configure a device but not read its secrets
// cannot redirect them to another address, by a single set or a batch, locally or over a link.
// Re-entering or clearing the secrets and changes that redirect nothing stay allowed. Administrators
// are not restricted.
func TestSecretsAreNotLedAway(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	mallory := n.user("mallory", rule("/devices/**", model.RightConfigure))
	programs := n.user("programs", rule("/devices/**", model.RightAdminister))
	scope, err := access.NewScope("token programs", []access.Rule{rule("/devices/**", model.RightConfigure)})
	if err != nil {
		t.Fatal(err)
	}
	programs.Scope = scope
	never := model.Bool(false)
	for _, d := range []struct{ kind, where, here, there, secret string }{
		{"http", "url", "https://127.0.0.1:1/", "https://127.0.0.2:1/", "secret_headers"},
		{"http", "url", "http://127.0.0.1:1/", "http://127.0.0.2:1/", "password"},
		{"http", "proxy", "", "http://127.0.0.2:1", "proxy_password"},
		{"http", "server_name", "", "mallory", "password"},
		{"prometheus", "url", "http://127.0.0.1:1/", "http://127.0.0.2:1/", "token"},
		{"mqtt", "url", "mqtts://127.0.0.1:1", "mqtt://127.0.0.1:1", "password"},
		{"sql", "url", "postgres://127.0.0.1:1", "postgres://127.0.0.2:1", "password"},
		{"zabbix", "profile", "", "@system", "secret_macros"},
		{"snmp", "address", "127.0.0.1:1", "127.0.0.2:1", "community"},
	} {
		t.Run(d.kind+" "+d.where+" "+d.secret, func(t *testing.T) {
			path := model.MustPath("/devices/" + d.kind + "-" + strings.ReplaceAll(d.where+"-"+d.secret, "_", "-"))
			settings := []model.Argument{{Name: "enabled", Value: never}, textArgument(d.secret, beforeSecrets[d.secret]+"X-Word: canary")}
			if d.kind == "http" {
				settings = append(settings, textArgument("username", "me"), textArgument("proxy_username", "me"))
			}
			if d.kind == "sql" {
				settings = append(settings, textArgument("user", "me"))
			}
			if d.kind == "zabbix" {
				settings = append(settings, textArgument("address", "127.0.0.1:1"))
			}
			if d.kind == "mqtt" {
				settings = append(settings, textArgument("topics", "a/#"))
			}
			if d.where != "url" && d.kind == "http" {
				settings = append(settings, textArgument("url", "http://127.0.0.1:1/"))
			}
			if d.here != "" {
				settings = append(settings, textArgument(d.where, d.here))
			}
			n.must(router.Request{Op: controller.OpCreate, Path: path, Kind: d.kind, Arguments: settings})
			move := router.Request{Op: controller.OpSet, Path: path, Name: d.where, Value: model.String(d.there)}
			batch := func(settings ...model.Argument) router.Request {
				return router.Request{Op: controller.OpApply, Edits: []router.Edit{{Op: controller.OpSet, Path: path, Settings: settings}}}
			}
			for _, who := range []access.Principal{mallory, programs} {
				for _, q := range []router.Request{move, batch(textArgument(d.where, d.there))} {
					_, err := n.execute(who, q)
					if model.KindOf(err) != model.KindDenied || !strings.Contains(err.Error(), "stored secrets to another destination") || strings.Contains(err.Error(), "canary") {
						t.Errorf("%s by %s: %v", q.Op, who.Chain.Person.Name, err)
					}
				}
			}
			if _, err := n.execute(mallory, setRequest(path.String(), devices.SettingTimeout, model.Duration(3e9))); err != nil {
				t.Errorf("something else: %v", err)
			}
			if _, err := n.execute(mallory, batch(textArgument(d.where, d.there), textArgument(d.secret, beforeSecrets[d.secret]+"X-Word: mine"))); err != nil {
				t.Errorf("with the secret given anew: %v", err)
			}
			n.must(router.Request{Op: controller.OpSet, Path: path, Name: d.where, Value: model.String(d.here)})
			if _, err := n.execute(mallory, setRequest(path.String(), d.secret, model.Value{})); err != nil {
				t.Fatal(err)
			}
			if _, err := n.execute(mallory, move); err != nil {
				t.Errorf("with nothing to lead away: %v", err)
			}
		})
	}
}

// TestParentTellsOfNothingHidden checks that a hidden device is refused as a parent with the same
// error as a nonexistent one.
func TestParentTellsOfNothingHidden(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	eve := n.user("eve", rule("/devices/hall/**", model.RightNone), rule("/devices/**", model.RightConfigure))
	n.simulator("/devices/mine")
	ask := func(path string) string {
		_, err := n.execute(eve, setRequest("/devices/mine", devices.SettingParent, model.Ref(model.Address{Path: model.MustPath(path)})))
		if err == nil {
			return "done"
		}
		return err.Error()
	}
	for _, path := range []string{"/devices/hall/gate", "/users/eve"} {
		before := ask(path)
		if path == "/devices/hall/gate" {
			n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
			n.simulator(path)
		}
		if after := ask(path); after != before || after == "done" {
			t.Errorf("absent: %s\nhidden: %s", before, after)
		}
	}
	if said := ask("/devices/later"); said != "done" {
		t.Errorf("a parent that comes later: %s", said)
	}
	if said, nothing := ask("/users/eve"), ask("/users/nobody"); strings.ReplaceAll(said, "eve", "nobody") != nothing {
		t.Errorf("%s, but %s", said, nothing)
	}
}
