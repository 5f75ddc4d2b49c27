package server

import (
	"database/sql"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/replication"
)

// TestEventsAroundDamageAreCopied checks that the node above copies the events around a damaged part
// of the log, from the same run of the provider and from later ones, and counts the damaged events.
func TestEventsAroundDamageAreCopied(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.set("/mounts/berlin", replication.SettingCopyEvents, model.String("info")) // before any event: ranges already scanned for severe events do not count as lost
	berlin.set("/links/hq", auth.SettingEnabled, model.Bool(false))
	berlin.waits("/links/hq:state", is("disabled good"))
	berlin.tells("/devices/hall", "known before", "odd one", "known behind")
	berlin.stop()
	db, err := sql.Open("sqlite3", filepath.Join(berlin.dir, "events", "00000001.db"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.Exec("UPDATE events SET checksum = -1 WHERE message = 'odd one'"); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	berlin.start("berlin")
	berlin.tells("/devices/hall", "after the start")
	berlin.set("/links/hq", auth.SettingEnabled, model.Bool(true))
	hq.until("what can be read has come", func() bool {
		came := hq.messagesNamed("message", model.LogEvent, nil)
		return strings.Contains(came, "after the start") && strings.Contains(came, "known behind") && strings.Contains(came, "known before")
	})
	hq.until("the odd one is counted", func() bool { return hq.logs.All[model.LogEvent].Kept.Lost(nil) == 1 })
}
