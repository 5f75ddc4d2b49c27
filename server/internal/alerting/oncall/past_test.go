package oncall

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/moduletest"
)

func TestPastShiftsOutlastChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // time begins at midnight on 2000-01-01
		n := moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
			return []controller.Module{New(Config{Env: n.Env, Router: n.Router, Policies: n.Auth.Policies}).Module()}
		})
		admin := n.Admin()
		for _, name := range []string{"ann", "bob", "cem"} {
			n.AddUser(name, "/**,view")
		}
		skip := func(d time.Duration) {
			n.Stop()
			time.Sleep(d)
			n.Restart()
		}
		expect := func(from, until, want string) {
			t.Helper()
			var got []string
			for _, row := range admin.Call("/rotas/ops:schedule", "from=2000-01-01 "+from, "until=2000-01-01 "+until)["shifts"].Table().Rows {
				who := row[2].Text()
				if who == "" {
					who = row[5].Text()
				}
				got = append(got, row[0].Time().Std().UTC().Format("15:04-")+row[1].Time().Std().UTC().Format("15:04 ")+who)
			}
			if text := strings.Join(got, ", "); text != want {
				t.Errorf("got %q, want %q", text, want)
			}
		}

		skip(time.Hour)
		admin.Create("/rotas/ops", Kind, "users=ann,bob", "shift=2h", "start=2000-01-01 00:00", "timezone=UTC")
		skip(90 * time.Minute)
		admin.Set("/rotas/ops:holidays", "12-25") // it does not split the shift
		skip(150 * time.Minute)
		admin.Set("/rotas/ops:users", "cem")
		admin.Remove("/users/ann")
		n.Restart()

		expect("00:00", "07:00", "00:00-01:00 the shifts of this time are not recorded, 01:00-02:00 ann, 02:00-04:00 bob, 04:00-05:00 ann, 05:00-06:00 cem, 06:00-08:00 cem")
		expect("02:10", "02:20", "02:00-04:00 bob")

		admin.Remove("/rotas/ops")
		admin.Create("/rotas/ops", Kind, "users=bob", "start=2000-01-01 00:00", "timezone=UTC")
		expect("01:00", "02:00", "01:00-02:00 the shifts of this time are not recorded")
	})
}
