package server

import (
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/damage"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// damageSettings puts other bytes into the rows of some settings of a context.
func (n *linkedNode) damageSettings(path string, names ...string) {
	n.t.Helper()
	db, err := sql.Open("sqlite3", filepath.Join(n.dir, "node.db"))
	for i := 0; i < len(names) && err == nil; i++ {
		_, err = db.Exec("INSERT OR REPLACE INTO settings SELECT key, ?, 0, x'220139' FROM contexts WHERE path = ?", names[i], path)
	}
	if err := errors.Join(err, db.Close()); err != nil {
		n.t.Fatal(err)
	}
}

func (n *linkedNode) doctorNames(to access.Principal, text string) bool {
	return slices.ContainsFunc(n.system.Examine(n.t.Context(), to), func(f doctor.Finding) bool { return strings.Contains(f.Detail, text) })
}

func TestDamagedSettingsGrantNothingUntilTheyAreSetAgain(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "site")
	createFromText(t, n.Node, "/alerts/hot", "alert", "watch=/system:commits", "when=value < 0")
	createFromText(t, n.Node, "/roles/first", "role")
	createFromText(t, n.Node, "/roles/second", "role")
	n.confinedUser("guest", rule("/**", model.RightView))
	keeper := n.confinedUser("keeper", rule("/system/**", model.RightAdminister))
	guest, _ := n.tree.Lookup(model.MustPath("/users/guest"))
	n.set("/roles/second", "rules", guest.SettingNamed("rules"))
	n.set("/users/keeper", "roles", model.String("first,second"))
	sees := func(user string) bool {
		who := access.Principal{Chain: access.Chain{Person: access.Person{Name: user}}}
		_, err := n.router.Look(who, "get", model.Address{Path: controller.DevicesPath})
		return err == nil
	}
	if !sees("guest") || !sees("keeper") || n.doctorNames(administrator, "damaged") {
		t.Fatal("the node does not work before the damage")
	}

	n.stop()
	n.damageSettings("/alerts/hot", "when")
	n.damageSettings("/users/guest", "roles")
	n.damageSettings("/roles/first", "rules")
	if found, err := store.Examine(t.Context(), n.dir); err != nil || len(found.Damaged) != 3 {
		t.Errorf("the stopped node has the damage %v: %v", found.Damaged, err)
	}
	n.start("site")
	n.until("the alert is raised", func() bool { return n.alertsOf("settings-damaged", "3 in all") })
	if sees("guest") || sees("keeper") || !strings.HasPrefix(n.read("/alerts/hot:enabled"), "false") {
		t.Error("a context with a damaged setting is in use")
	}
	if !n.doctorNames(administrator, "/alerts/hot has damaged settings: when") || n.doctorNames(keeper, "/alerts/hot") {
		t.Error("doctor must name the setting to those who may see it, and to nobody else")
	}

	n.set("/alerts/hot", "when", model.String("value < 0"))
	n.set("/users/guest", "roles", model.Value{})
	n.set("/roles/first", "rules", model.Value{})
	n.until("the alert clears", func() bool { return !n.alertsOf("settings-damaged", "") })
	if !sees("guest") || !sees("keeper") || !strings.HasPrefix(n.read("/alerts/hot:enabled"), "true") {
		t.Error("a repaired context is still disabled")
	}
}

func TestDamagedExportGrantsNothing(t *testing.T) {
	t.Parallel()
	upper, lower := makeNode(t, "hq"), makeNode(t, "site")
	linkUp(lower, upper, "site", "/sites/a", "view")
	const mounted = "/sites/a/devices"
	upper.until("the site is mounted", func() bool { return upper.has(mounted) })

	lower.stop()
	lower.damageSettings("/exports/hq", "hide")
	lower.start("site")
	upper.until("the export is withdrawn", func() bool { return !upper.has(mounted) })
	lower.set("/exports/hq", "hide", model.Value{})
	upper.until("the export is back", func() bool { return upper.has(mounted) })
}

func TestNodeRunsWithAllSettingsOfItsFixedContextsDamaged(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "site")
	n.stop()
	count := 0
	for _, place := range controller.OwnPlaces {
		for _, s := range n.kinds[place.Kind].Schema.Settings {
			n.damageSettings(place.Path.String(), s.Name)
			count++
		}
	}
	n.start("site")
	n.until("the alert is raised", func() bool { return n.alertsOf("settings-damaged", fmt.Sprint(count, " in all")) })
	if keep := n.logs.Retention(model.LogEvent); keep.Age.Hours() < 50*365*24 || keep.Bytes < 1<<40 {
		t.Errorf("events are kept for %+v", keep)
	}
	if !strings.HasPrefix(n.read("/system:require_totp"), "true") {
		t.Error("a damaged safeguard is off")
	}
}

func TestSettingThatIsDamagedWhileTheNodeRunsIsStoredAgain(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "site")
	createFromText(t, n.Node, "/alerts/hot", "alert", "watch=/system:commits", "when=value < 0")
	n.damageSettings("/alerts/hot", "when", "delay")
	if n.doctorNames(administrator, "damaged") {
		t.Error("doctor has not repaired it")
	}
	n.stop()
	n.start("site")
	if got := n.read("/alerts/hot:when"); len(n.store.Damaged()) > 0 || !strings.Contains(got, "value < 0") {
		t.Errorf("the condition is %s, and the damage %v", got, n.store.Damaged())
	}
}

func TestSwitchesForDamagedContextsExist(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "site")
	for kind, values := range damage.Switches {
		for name, v := range values {
			if name == controller.SettingLink {
				continue // only the stored schemas of earlier releases have it
			}
			schema := n.kinds.Declared(kind)
			if at := schema.SettingIndex(name); at < 0 || schema.Settings[at].Type != v.Type() {
				t.Errorf("the kind %s has no setting %s of type %s", kind, name, v.Type())
			}
		}
	}
}

func TestDamagedListOfRevokedNodesLetsNoneBackIn(t *testing.T) {
	t.Parallel()
	hq, north, stolen := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "stolen")
	linkUp(north, hq, "north", "/north", "view")
	linkUp(stolen, north, "stolen", "/stolen", "view")
	hq.waits("/north/stolen/system:name", is("stolen good"))
	hq.call("/links", "revoke_node", textArgument("node", "stolen"))
	hq.waits("/north/stolen/system:name", is("absent"))

	address := hq.LinksAddress()
	hq.stop()
	hq.damageSettings("/links", "revoked_nodes")
	hq.startAt("hq", address)
	hq.waits("/north/system:name", is("north good"))
	createFromText(t, stolen.Node, "/devices/sim", "simulator")
	hq.waits("/mounts/north:refused", func(v string) bool { return strings.Contains(v, "stolen (") })
	if hq.has("/north/stolen/devices/sim") || hq.peers.CheckRevoked(stolen.ID()) == nil {
		t.Error("the revoked node is accepted")
	}
	another := router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "revoke_node", Arguments: []model.Argument{textArgument("node", "north")}}
	if _, err := hq.execute(another); model.KindOf(err) != model.KindCorrupt {
		t.Errorf("the damaged list is replaced without its entries: %v", err)
	}

	hq.set("/links", "revoked_nodes", model.Value{})
	hq.waits("/north/stolen/system:name", is("stolen good"))
}

func TestDamagedNameOfAForeignUserLiftsNoRestriction(t *testing.T) {
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	linkUp(site, hq, "site", "/site", "configure")
	createFromText(t, site.Node, "/devices/sim", "simulator")
	createFromText(t, site.Node, "/users/admin-at-hq", controller.KindForeign, "person=admin@hq")
	site.set("/users/admin-at-hq", "rules", auth.RulesValue([]access.Rule{rule("/**", model.RightView)}))

	site.stop()
	site.damageSettings("/users/admin-at-hq", "person")
	site.start("site")
	change := setRequest("/site/devices/sim", "poll_interval", model.Duration(time.Minute))
	var err error
	hq.until("the site answers", func() bool {
		_, err = hq.execute(change)
		return err == nil || model.KindOf(err) == model.KindDenied
	})
	if err == nil {
		t.Error("the user is no longer restricted")
	}
}

func TestDamageShowsAboveAndIsRepairedAlone(t *testing.T) {
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	linkUp(site, hq, "site", "/site", "view")
	createFromText(t, site.Node, "/alerts/hot", "alert", "watch=/system:commits", "when=value < 0")
	createFromText(t, site.Node, "/history/short", "history-policy", "paths=/devices/**", "interval=1m")
	hq.waits("/site/alerts/hot:enabled", is("true good"))

	site.stop()
	site.damageSettings("/alerts/hot", "when")
	site.damageSettings("/history/short", "interval")
	site.start("site")
	hq.waits("/site/alerts/hot:enabled", is("false good"))

	site.set("/history/short", "interval", model.Duration(time.Minute))
	site.set("/alerts/hot", "when", model.String("value < 0"))
	hq.waits("/site/alerts/hot:enabled", is("true good"))
	site.waits("/history/short:paths", is("/devices/** good"))
}
