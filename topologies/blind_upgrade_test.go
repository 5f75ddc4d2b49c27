package topologies

import (
	"database/sql"
	"fmt"
	"math"
	"path/filepath"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// upgradeFrom restarts a node as if a release without a built-in alert had run it until now.
func (n *alertNetwork) upgradeFrom(node, release, builtin string) {
	n.Helper()
	n.must(n.stop(node))
	db, err := sql.Open("sqlite3", filepath.Join(n.dir(node), "node.db"))
	n.must(err)
	_, err = db.Exec("REPLACE INTO records (space, key, value) VALUES ('upgrade', 'history', ?)", fmt.Appendf(nil, `[{"release": %q}]`, release))
	n.must(err)
	_, err = db.Exec("DELETE FROM settings WHERE context IN (SELECT key FROM contexts WHERE path = ?1); DELETE FROM contexts WHERE path = ?1", builtin, builtin)
	n.must(err)
	_, err = db.Exec("DELETE FROM records WHERE space = 'alerts-appeared'")
	n.must(err)
	n.must(db.Close())
	n.restart(node)
}

func TestWhatIsBlindAtAnUpgradeIsOneSummary(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	mail := startMailbox(t)
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.set("berlin", "/alerts/blind-limit:enabled", "false") // the release had none, so only history knows of good values
		n.create("hq", "/channels/mail", "email", "server="+mail.address, "tls=none", "from=hq@example.com", "to=ops@example.com")
		n.create("hq", "/routes/cold", "route", "channel=/channels/mail", "definitions=/**/warm", "gather=0s")
		for _, node := range []string{"berlin", "hq"} {
			n.create(node, "/tasks/named", "task", "script=pass", "on_alert=/**/blind-limit")
		}
		n.create("berlin", "/devices/cellar", "cold-room", "poll_interval=30s")
		n.create("berlin", "/devices/pantry", "cold-room", "poll_interval=10m") // without history, it would miss the summary
		n.limit("warm", probeA+",/devices/cellar/probes/*:temperature,/devices/pantry/probes/b:temperature")
		time.Sleep(11 * time.Minute)
		room.read("a", noReading)
		room.read("b", degrees(math.NaN()))
		n.expect(40*time.Minute, "hq")

		n.upgradeFrom("berlin", "0.5.0", "/alerts/blind-limit")
		time.Sleep(30 * time.Minute)

		alerts, summary := n.alerts("hq"), mail.read(t, 1)[0]
		n.same("the number of alerts", len(alerts), 3)
		for _, a := range alerts {
			n.same("the mark of "+a.GetMessage(), a.GetLabels()["after_upgrade"], "summary")
			n.contains("the summary", summary.Text, a.GetMessage())
		}
		n.same("the runs of the tasks", fmt.Sprintf("%v %v", n.get("berlin", "/tasks/named:succeeded_total"), n.get("hq", "/tasks/named:succeeded_total")), "0 0")
	})
}
