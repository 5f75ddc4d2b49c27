package server

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/enrolment"
	"banyan/store/backup"

	"github.com/eclipse/paho.golang/paho"
)

// backedUpNode is a node with a recovery key, whose backups are made on request.
type backedUpNode struct {
	*signInNode
	key    backup.Key
	folder string
}

func startBackedUpNode(t *testing.T) *backedUpNode {
	n := &backedUpNode{signInNode: startSignInNode(t, nil), folder: t.TempDir()}
	n.key, _ = backup.NewKey()
	n.ok(n.token, "set /system:backup_every", "0s")
	n.ok(n.token, "set /system:backup_dir", n.folder)
	n.ok(n.token, "call /system:set_recovery", "recipient="+n.key.Recipient())
	return n
}

func (n *backedUpNode) backUp() string { return n.ok(n.token, "call /system:backup")["file"] }

func restoreWith(t *testing.T, file string, key backup.Key, access *RestoredAccess) (dir string, err error) {
	dir = filepath.Join(t.TempDir(), "restored")
	now := func() model.Time { return model.TimeOf(time.Now()) }
	_, err = backup.Restore(t.Context(), file, backup.Restoring{Dir: dir, Key: key, Now: now, Prepare: access.Prepare})
	return dir, err
}

// replace stops the node, and starts the one that a backup gives.
func (n *backedUpNode) replace(file string, access *RestoredAccess) {
	n.t.Helper()
	if err := n.stop(); err != nil {
		n.t.Fatal(err)
	}
	dir, err := restoreWith(n.t, file, n.key, access)
	if err != nil {
		n.t.Fatal(err)
	}
	n.running = runNodeWith(n.t, dir, n.password, n.configure)
}

func (n *backedUpNode) expectPassword(user, password string, want int) {
	n.t.Helper()
	if got, raw := n.post(apiv1connect.SessionServiceLoginProcedure, "", fmt.Sprintf(`{"name":%q,"password":%q}`, user, password)); got != want {
		n.t.Errorf("%s with %q: %d %s, want %d", user, password, got, raw, want)
	}
}

func TestRestoreKeepsRevocations(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startBackedUpNode(t)
	n.simulator("/devices/oven")
	n.simulator("/devices/vault")
	n.ok(n.token, "create /roles/operators role", "rules=pattern,right\n/**,operate")
	for _, name := range []string{"removed", "disabled", "robbed", "demoted"} {
		n.user(name)
		n.ok(n.token, "set /users/"+name+":roles", "operators")
	}
	n.user("confined", rule("/devices/vault/**", model.RightNone), rule("/**", model.RightOperate))
	_, _, codes := n.enrolBob()
	leaked := n.ok(n.token, "call /users/admin:create_token", "name=leaked")
	demoted, confined := n.senderToken("demoted", "kept"), n.senderToken("confined", "kept")
	file := n.backUp()

	n.ok(n.token, "remove "+leaked["path"])
	n.ok(n.token, "remove /users/removed")
	n.user("removed") // a newcomer with that name
	n.ok(n.token, "set /users/disabled:enabled", "false")
	if err := n.authors.Accounts.Stop(t.Context(), "disabled", ""); err != nil {
		t.Fatal(err)
	}
	n.ok(n.token, "set /users/robbed:password", "a new password")
	n.ok(n.token, "create /roles/viewers role", "rules=pattern,right\n/**,view")
	n.ok(n.token, "set /users/demoted:roles", "viewers")
	n.ok(n.token, "move /devices/vault /devices/safe")
	n.ok(n.token, "set /users/confined:rules", "pattern,right\n/devices/safe/**,none\n/**,operate")
	n.expectLogin(http.StatusOK, codes[0])

	for range 2 { // the second time, the record of the first restored node is there too
		n.replace(file, &RestoredAccess{Dir: n.folder})
		for _, user := range []string{"removed", "disabled", "robbed"} {
			n.expectPassword(user, "correct horse", http.StatusUnauthorized)
		}
		n.expectPassword("robbed", "a new password", http.StatusOK)
		n.expectLogin(http.StatusUnauthorized, codes[0])
		n.refuses("401", leaked["token"], "set /devices/oven:setpoint", "50")
		n.refuses("403", demoted, "set /devices/oven:setpoint", "50")
		n.refuses("404", confined, "set /devices/vault:setpoint", "50")
		n.ok(confined, "set /devices/oven:setpoint", "50")
		n.awaitAudit("/users/removed")
		if stops := fmt.Sprint(n.authors.Accounts.Stops()); !strings.Contains(stops, "disabled") || strings.Contains(stops, "demoted") {
			t.Errorf("what the dismissed user saved must stay stopped: %s", stops)
		}
	}
	n.expectLogin(http.StatusOK, codes[1])
}

func TestRestoreWithoutARecordNeedsAChoice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startBackedUpNode(t)
	n.backUp()
	records, _ := filepath.Glob(filepath.Join(n.folder, "*.revocations"))
	outdated, damaged := t.TempDir(), t.TempDir()
	content, err := os.ReadFile(records[0])
	if err != nil {
		t.Fatal(err)
	}
	_ = os.WriteFile(filepath.Join(outdated, filepath.Base(records[0])), content, 0o600)
	_ = os.WriteFile(filepath.Join(damaged, filepath.Base(records[0])), content[:len(content)-1], 0o600)
	token := n.senderToken(AdminName, "script")
	file := n.backUp()

	for _, dir := range []string{t.TempDir(), outdated, damaged} {
		access := &RestoredAccess{Dir: dir}
		restored, err := restoreWith(t, file, n.key, access)
		if _, left := os.Stat(restored); model.KindOf(err) != model.KindConflict || left == nil || len(access.Returning) != 2 {
			t.Errorf("%v, with %v", err, access.Returning)
		}
	}
	n.replace(file, &RestoredAccess{Choice: KeepCredentials})
	n.ok(token, "call /system:held")
}

func TestHeldTokensOnlyDeliver(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startBackedUpNode(t)
	address := porttest.Reserve(t)
	n.simulator("/devices/oven")
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+address)
	n.ok(n.token, "create /metrics/default metrics-receiver")
	n.user("olga", rule("/**", model.RightConfigure))
	made := n.ok(n.token, "call /users/olga:create_token", "name=sensor")
	token := made["token"]
	n.replace(n.backUp(), &RestoredAccess{Choice: HoldCredentials, Release: []string{AdminName}})
	n.restart()

	n.expectPassword("olga", "correct horse", http.StatusForbidden)
	n.expectEnabled(true, "olga")
	n.refuses("is held", token, "set /devices/oven:setpoint", "50")
	n.expectREST(token, "GET", "/contexts/devices/oven", "", http.StatusForbidden)
	n.answersWith("200", "Bearer "+token, "/v1/events", `{"message":"x"}`)
	n.answersWith("204", "Bearer "+token, "/write", "room temperature=21")
	client, err := connectMQTT(t, address, "sensor", token, nil)
	if err != nil {
		t.Fatal(err)
	}
	client.sends(true, "room/temperature 21", "banyan/events hello")
	client.sends(false, "banyan/set/devices/oven/setpoint 50", "cmnd/plug/POWER OFF")
	if _, err := client.Subscribe(t.Context(), &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: "banyan/values/#"}}}); err == nil {
		t.Error("a held token has subscribed to values")
	}

	if listed := fmt.Sprint(n.ok(n.token, "call /system:held")); !strings.Contains(listed, made["path"]) || strings.Contains(listed, AdminName) {
		t.Errorf("held are %s", listed)
	}
	n.ok(n.token, "call /system:release_held", "what="+made["path"])
	client.sends(true, "banyan/set/devices/oven/setpoint 50")
	n.restart()
	n.ok(token, "set /devices/oven:setpoint", "50")
	n.expectPassword("olga", "correct horse", http.StatusForbidden)
	n.ok(n.token, "call /system:release_held", "what=all")
	n.expectPassword("olga", "correct horse", http.StatusOK)
}

func TestRestoreFromAConsumerKeepsRevocations(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	key, _ := backup.NewKey()
	hq, berlin, partner := makeNode(t, "hq"), makeNode(t, "berlin"), makeNode(t, "partner")
	berlin.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
	berlin.set("/system", "backup_up_every", model.Duration(time.Second))
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/mallory"), Kind: controller.KindUser})
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	linkUp(berlin, partner, "berlin", "/sites/berlin", "view")
	keeps := func(revision model.Revision) func() bool {
		return func() bool {
			kept, _ := hq.peers.Shelf.Of(berlin.ID())
			return kept.Revision.Number >= revision.Number
		}
	}
	berlin.set("/system", "backup_keep", model.Int64(5))
	changed, _ := berlin.tree.Lookup(controller.SystemPath)
	waittest.Within(t, time.Minute, waittest.Condition("a backup", keeps(changed.Version)))
	berlin.set("/system", "backup_up_every", model.Duration(24*time.Hour))
	local := berlin.call("/system", "backup")["file"].Text()

	berlin.call("/links/partner", "revoke")
	berlin.set("/users/mallory", auth.SettingEnabled, model.Bool(false))
	changed, _ = berlin.tree.Lookup(model.MustPath("/users/mallory"))
	waittest.Within(t, time.Minute, waittest.Condition("a backup with the revocations", keeps(changed.Version)))
	berlin.stop()

	fetched, err := FetchBackup(t.Context(), enrolment.Fetch{Token: hq.call("/links/berlin", "recover")["token"].Text(), Key: key, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	for file, access := range map[string]*RestoredAccess{fetched: {Fetched: true}, local: {Dir: filepath.Dir(local)}} {
		dir, err := restoreWith(t, file, key, access)
		if err != nil {
			t.Fatal(err)
		}
		again := &linkedNode{t: t, dir: dir}
		again.start("berlin")
		got := []string{again.read("/links/partner:revoked"), again.read("/links/hq:revoked"), again.read("/users/mallory:enabled")}
		if !slices.Equal(got, []string{"true good", "false good", "false good"}) {
			t.Errorf("%s gives %q", file, got)
		}
		again.stop()
	}
}
