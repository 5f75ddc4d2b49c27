package sql

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/model"
)

func shipped(t testing.TB) Driver {
	folder := fstest.MapFS{}
	for _, name := range []string{"postgresql.yaml", "mysql.yaml"} {
		source, err := os.ReadFile(filepath.Join("../profiles/shipped", name))
		if err != nil {
			t.Fatal(err)
		}
		folder[name] = &fstest.MapFile{Data: source}
	}
	registry, err := profiles.NewRegistry(profiles.Config{Checks: map[string]profiles.Check{Kind: Check}, Shipped: folder})
	if err != nil {
		t.Fatal(err)
	}
	return Driver{Profiles: registry}
}

// open opens a device whose settings are given as NAME=TEXT. Later ones replace earlier ones.
func open(t testing.TB, pairs ...string) (*device, error) {
	whole, given := devices.Complete(schema), devices.Settings{}
	for _, pair := range pairs {
		name, text, _ := strings.Cut(pair, "=")
		var err error
		if given[name], err = model.ParseText(whole.Settings[whole.SettingIndex(name)].Type, text); err != nil {
			t.Fatal(err)
		}
	}
	settings, err := devices.Resolve(whole, given)
	if err != nil {
		return nil, err
	}
	opened, err := shipped(t).Open(settings)
	d, _ := opened.(*device)
	return d, err
}

// watched is a device and what it has published.
type watched struct {
	*devicetest.Recorder
	t      *testing.T
	device *device
}

func (s *server) url() string { return s.scheme + "://127.0.0.1:" + s.port + "/" + s.database }

func (s *server) watch(user string, more ...string) *watched {
	s.Helper()
	d, err := open(s, append([]string{"url=" + s.url(), "user=" + user, "password=" + password, "ca=" + s.ca, "query_timeout=1m"}, more...)...)
	s.must(err)
	return &watched{devicetest.NewRecorder(d.shape), s.T, d}
}

func (w *watched) poll() error { return w.device.Poll(w.t.Context(), w.Recorder) }

// shows polls until each "NAME TEXT" holds: TEXT is a part of "VALUE QUALITY", with - for no value.
// The name checks stands for all failing checks, in brackets.
func (w *watched) shows(readings ...string) {
	w.t.Helper()
	devicetest.Eventually(w.t, func() error {
		if err := w.poll(); err != nil {
			return err
		}
		all := w.All()
		for _, reading := range readings {
			name, want, _ := strings.Cut(reading, " ")
			got := "- " + all[name].Quality.String()
			if name == "checks" {
				got = "[" + new(devicetest.Checker).Failing(w.t, w.device, w.Recorder) + "]"
			} else if u := all[name]; !u.Value.IsNone() {
				got = u.Value.String() + got[1:]
			}
			if !strings.Contains(" "+got, " "+want) {
				return fmt.Errorf("%s is %s, want %s; unreadable: %s", name, got, want, all["unreadable"].Value)
			}
		}
		return nil
	})
	for _, complaint := range w.Complaints() {
		w.t.Error(complaint)
	}
}

// rises polls until an age in seconds is above 0. An hour would be a mistake in time zones.
func (w *watched) rises(name string) {
	w.t.Helper()
	devicetest.Eventually(w.t, func() error {
		time.Sleep(150 * time.Millisecond) // InnoDB refreshes its list of transactions only after 100 ms without a reader
		err := w.poll()
		if age := w.Named(name).Value; err == nil && (age.IsNone() || age.Float64() <= 0 || age.Float64() >= 3600) {
			err = fmt.Errorf("%s is %s", name, age)
		}
		return err
	})
}

func (w *watched) fails(want string) {
	w.t.Helper()
	if err := w.poll(); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), password) {
		w.t.Errorf("got %v, want %s", err, want)
	}
}

// beside is the setting for a query of the point v, and a later one that must not suffer from it.
func beside(query, kind string) string {
	return fmt.Sprintf("queries=kind: sql\noptions: {queries: {q: %q, other: SELECT 1 AS other}}\n"+
		"points: {v: {query: q, type: %s}, other: {query: other}}", query, kind)
}

// queries tests what holds for all servers. Each case is a query, a type and readings.
func (s *server) queries(own [][]string) {
	for _, c := range append(own, [][]string{
		{"SELECT 9007199254740993 AS v", "int64", "v 9007199254740993 good"},
		{"SELECT 9007199254740993.00 AS v", "int64", "v 9007199254740993 good"},
		{"SELECT 18446744073709551615 AS v", "int64", "v - bad", "unreadable is not a valid int64"},
		{"SELECT 18446744073709551615 AS v", "string", "v 18446744073709551615 good"},
		{"SELECT 12345678901234567890.123456789 AS v", "string", "v 12345678901234567890.123456789 good"},
		{"SELECT 1.5 AS v", "int64", "v - bad"},
		{"SELECT NULL AS v", "float64", "v - bad/not-supported", "failed_queries 0"},
		{"SELECT '' AS v", "float64", "v - bad"},
		{"-- note\nSELECT 'Grüße 🌳' AS v;", "string", "v Grüße 🌳 good"},
		{"SELECT 1 < 2 AS v", "bool", "v true good"},
		{"SELECT id AS v FROM stock", "int64", "v - bad", "unreadable 2 rows instead of one"},
		{"SELECT id AS v FROM stock WHERE id = 9", "int64", "v - bad", "unreadable 0 rows instead of one"},
		{"SELECT 1 AS v, 2 AS v", "int64", "v - bad", "unreadable two columns"},
		{"SELECT v FROM missing", "int64", "v - bad", "failed_queries 1", "unreadable the query q failed"},
		{"SELECT 1 AS v; DELETE FROM stock", "int64", "v - bad", "failed_queries 1"},
		{"SELECT spend() AS v", "int64", "v - bad", "failed_queries 1"},
		{"SELECT repeat('x', 9000000) AS v", "string", "v - bad", "unreadable larger than 8 MiB"},
		{"SELECT repeat('x', 5000000) AS v FROM stock", "string", "v - bad", "unreadable larger than 8 MiB"},
		{"SELECT count(*) AS v FROM stock", "int64", "v 2 good"},
	}...) {
		s.watch("monitor", beside(c[0], c[1])).shows(append(c[2:], "other 1 good")...)
	}

	const table = "queries=kind: sql\noptions: {queries: {q: SELECT * FROM stock, other: SELECT 1 AS other}}\n" +
		"points: {other: {query: other}}\ntables: {stock: {query: q, index: id, columns: {n: {type: int64}}}}"
	w := s.watch("monitor", table, "max_rows=2")
	w.shows("stock/1:n 0 good", "stock/2:n 0 good")
	w.device.maxRows, w.device.values = 1, w.device.plan.values.NewSnapshot(schema) // the rows are of an earlier run
	w.shows("stock/1:n - bad", "stock/2:n - bad", "unreadable more rows than max_rows", "other 1 good")

	s.watch("monitor", "password=wrong").fails("monitor")
	s.watch("monitor", "ca="+devicetest.NewAuthority(s).PEM).fails("untrusted CA")
	s.watch("monitor", "server_name=other").fails("is not for other")
	s.watch("monitor", "tls=false").fails("connecting to")
	s.watch("monitor", "queries=kind: sql\noptions: {queries: {q: SELECT v FROM missing}}\npoints: {v: {query: q}}").fails("missing")
	s.watch("monitor", "socket="+s.socket, "url="+s.scheme+"://localhost:1/"+s.database, beside("SELECT 1 AS v", "int64")).shows("v 1 good")
}

// timeouts tests that a query ends on the server. running counts the sessions that run it.
func (s *server) timeouts(sleep, running string) {
	s.watch("monitor", beside(sleep, "string"), "query_timeout=200ms").shows("v - bad", "unreadable cancelled after 200ms", "other 1 good")
	s.watch("monitor", beside(running, "int64")).shows("v 0 good")

	ctx, cancel := context.WithCancel(s.Context())
	ended, w := make(chan struct{}), s.watch("monitor", beside(sleep, "string"), "query_timeout=2s")
	go func() {
		for ctx.Err() == nil {
			_ = w.device.Poll(ctx, w.Recorder)
		}
		close(ended)
	}()
	s.watch("monitor", beside(running, "int64")).shows("v 1 good")
	cancel()
	<-ended
	s.watch("monitor", beside(running, "int64")).shows("v 0 good")
}

// health makes checks fire and clear, and restarts the server. stock names the table.
func (s *server) health(stock string) {
	w, weak := s.watch("monitor"), s.watch("weak")
	w.shows("checks []", "failed_queries 0", "longest_transaction 0 good", "connection_limit 20 good", "deadlocks_rate 0 good")
	if problem := w.Named("unreadable").Value.Text(); problem != "" {
		s.Error(problem)
	}

	var ends []func()
	for range 15 {
		_, end := s.session()
		ends = append(ends, end)
	}
	w.shows("connections 16 good", "checks [connections_used db-connections warning]")
	weak.shows("connections 16 good", "connections_used 80 good", "checks db-connections warning")
	for _, end := range ends {
		end()
	}
	w.shows("connections 1 good", "checks []")

	update := "UPDATE " + stock + " SET n = n + 1 WHERE id = "
	first, endFirst := s.session("BEGIN", update+"1")
	second, endSecond := s.session("BEGIN", update+"2")
	waited := make(chan error)
	go func() { waited <- first(update + "2") }()
	w.shows("blocked_sessions 1 good", "checks [blocked_sessions db-blocked warning]")
	w.rises("longest_transaction")
	weak.shows("longest_transaction - bad", "version good")
	if err := second(update + "1"); cmp.Or(<-waited, err) == nil {
		s.Error("there was no deadlock")
	}
	endFirst()
	endSecond()
	w.shows("deadlocks 1 good", "checks [deadlocks_rate db-deadlocks warning]")
	w.shows("checks []")

	// On MySQL, this waits for a metadata lock, of which InnoDB knows nothing.
	_, unlock := s.session("BEGIN", "SELECT * FROM "+stock)
	alter, endAlter := s.session()
	go func() { waited <- alter("ALTER TABLE " + stock + " ALTER n SET DEFAULT 0") }()
	w.shows("blocked_sessions 1 good")
	unlock()
	s.must(<-waited)
	endAlter()
	w.shows("blocked_sessions 0 good")

	managed := devicetest.Start(s, shipped(s), "url="+s.url(), "user=monitor", "password="+password, "ca="+s.ca, "poll_interval=100ms", "timeout=1m")
	devicetest.Await(s, managed.Recorder, "state ok")
	s.stop()
	devicetest.Await(s, managed.Recorder, "state no-response")
	w.fails("refused")
	s.start()
	devicetest.Await(s, managed.Recorder, "state ok", "version good")
	managed.Stop()
	s.must(w.poll())
	if u := w.Named("deadlocks_rate"); u.Quality != model.QualityNotRead {
		s.Errorf("across a restart the rate is %v", u)
	}
}

func TestHeavyPostgreSQL(t *testing.T) {
	needs.Time(t)
	s := startPostgres(t, nil)
	s.run("CREATE USER monitor PASSWORD '"+password+"' IN ROLE pg_monitor", "CREATE USER weak PASSWORD '"+password+"'",
		"CREATE TABLE stock (id int PRIMARY KEY, n int)", "INSERT INTO stock VALUES (1, 0), (2, 0)", "GRANT ALL ON stock TO monitor",
		"CREATE FUNCTION spend() RETURNS int LANGUAGE sql AS 'DELETE FROM stock; SELECT 1'")
	t.Run("conformance", func(t *testing.T) {
		devicetest.Run(t, shipped(t), devices.Settings{"url": model.String(s.url()), "ca": model.String(s.ca), "password": model.String(password)})
	})
	s.queries([][]string{
		{"SELECT timestamptz '2026-03-04 05:06:07.5+00' AS v", "time", "v 2026-03-04T05:06:07.5"},
		{"SELECT interval '1 day 2 hours 0.25 seconds' AS v", "float64", "v 93600.25 good"},
		{"SELECT interval '-90 seconds' AS v", "int64", "v -90 good"},
		{"SELECT interval '1 year 2 months -3 days 4 minutes' AS v", "int64", "v 36482640 good"},
		{"SELECT now() - now() AS v", "duration", "v 0s good"},
		{"SELECT 'NaN'::numeric AS v", "float64", "v NaN uncertain"},
		{"SELECT 1 FORM x", "int64", "v - bad", "unreadable at character 15"},
		{"WITH gone AS (DELETE FROM stock RETURNING id) SELECT count(*) AS v FROM gone", "int64", "v - bad", "unreadable read-only transaction"},
		{"SELECT set_config('transaction_read_only', 'off', false), spend() AS v", "int64", "v - bad"},
		{"SELECT pg_terminate_backend(pg_backend_pid()) AS v", "bool", "v - bad"},
	})
	s.timeouts("SELECT pg_sleep(1000) AS v", "SELECT count(*) AS v FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%' AND state = 'active'")
	s.health("stock")
	s.watch("weak").shows("failed_queries 0", "sees_all_sessions false", "active_sessions - bad", "wraparound good", "databases/postgres:connections good")

	standby := startPostgres(t, s)
	s.watch("weak").shows("slots/second:active true good", "standby false", "replication_lag - bad", "checks [sees_all_sessions db-privileges warning]")
	standby.watch("weak").shows("standby true", "replication_lag 0 good", "failed_queries 0")
	w := standby.watch("monitor")
	w.shows("standby true", "replication_lag 0 good", "failed_queries 0", "checks []")
	s.lag(standby)
	s.wraparound()
	s.run("UPDATE stock SET n = 5")
	standby.watch("monitor", beside("SELECT max(n) AS v FROM stock", "int64")).shows("v 5 good")
	standby.run("SELECT pg_wal_replay_pause()")
	standby.watch("weak", beside("SELECT pg_get_wal_replay_pause_state() AS v", "string")).shows("v paused good")
	s.run("UPDATE stock SET n = 6")
	w.rises("replication_lag")
	standby.run("SELECT pg_wal_replay_resume()")
	w.shows("replication_lag 0 good")
	s.stop()
	w.shows("replication_lag - bad", "checks [receiving_wal db-replication critical]")
	s.start()
	w.shows("replication_lag 0 good", "checks []")
	standby.promote(w)

	for name, value := range map[string]string{"PGPASSWORD": password, "PGOPTIONS": "-c nonsense=1", "PGSSLROOTCERT": s.home + "/none", "PGTARGETSESSIONATTRS": "standby"} {
		t.Setenv(name, value)
	}
	s.watch("monitor", "password=").fails("password authentication failed")
	s.must(s.watch("monitor").poll())
}

// promote makes a standby a primary. Only a checker that has known it as a standby warns.
func (s *server) promote(w *watched) {
	var checker devicetest.Checker
	checker.Failing(w.t, w.device, w.Recorder)
	s.run("SELECT pg_promote()")
	w.shows("standby false", "checks []")
	if got := checker.Failing(w.t, w.device, w.Recorder); got != "standby db-replication warning" {
		s.Errorf("after a promotion the failing checks are %q", got)
	}
}

// lag drives the check of a standby that has replayed no transaction yet. The profile's clock is set
// ahead, which makes the primary look as if it had been idle for that long.
func (s *server) lag(standby *server) {
	ahead := func(by string) *watched {
		w := standby.watch("monitor")
		w.device.plan.queries["standby"] = strings.ReplaceAll(w.device.plan.queries["standby"], "now()", "now() + interval '"+by+"'")
		return w
	}
	idle := ahead("1 hour")
	idle.shows("replication_lag 0 good")
	standby.run("SELECT pg_wal_replay_pause()")
	standby.watch("weak", beside("SELECT pg_get_wal_replay_pause_state() AS v", "string")).shows("v paused good")
	s.run("UPDATE stock SET n = 4")
	idle.rises("replication_lag")
	fresh := ahead("1 hour")
	s.must(fresh.poll())
	if u := fresh.Named("replication_lag"); u.Quality != model.QualityNotRead || !u.Value.IsNone() {
		s.Errorf("at the first poll the lag is %v", u)
	}
	ahead("1 minute").shows("checks [replication_lag db-replication-lag warning]")
	late := ahead("10 minutes")
	late.shows("checks [replication_lag db-replication-lag critical]")
	standby.run("SELECT pg_wal_replay_resume()")
	late.shows("replication_lag 0 good", "checks []")
}

// wraparound makes a database look as if it had not been vacuumed for very many transactions.
func (s *server) wraparound() {
	w := s.watch("monitor")
	for _, c := range [][]string{
		{"1200000000", "wraparound 55.87", "checks [wraparound db-wraparound warning]"},
		{"1700000000", "wraparound 79.16", "checks [wraparound db-wraparound critical]"},
		{"0", "checks []"},
	} {
		s.run("UPDATE pg_database SET datfrozenxid = ((txid_current() + 4294967296 - " + c[0] + ") % 4294967296)::text::xid WHERE datname = 'template0'")
		w.shows(c[1:]...)
	}
}

func TestHeavyMariaDB(t *testing.T) {
	needs.Time(t)
	s := startMariaDB(t)
	s.likeMySQL("SLAVE MONITOR")
	w := s.watch("monitor")
	s.run("RESET MASTER", "CHANGE MASTER 'self' TO MASTER_HOST='127.0.0.1', MASTER_PORT="+s.port+", MASTER_USER='copy', MASTER_SSL=1, MASTER_USE_GTID=no")
	w.shows("replication/self:lag - bad", "checks [self db-replication critical]")
	s.run("START ALL SLAVES")
	w.shows("replication/self:lag 0 good", "checks []")

	// A delayed replica holds back a change that was made 20 minutes ago.
	s.run("STOP ALL SLAVES", "CHANGE MASTER 'self' TO MASTER_DELAY=86400", "START ALL SLAVES")
	s.run("SET timestamp = UNIX_TIMESTAMP() - 1200", "UPDATE shop.stock SET n = 7")
	w.shows("replication/self:delay 86400 good", "replication/self:lag 12", "checks []")

	// With a shorter delay, the same lag would be too much.
	row := w.At("replication", "self")
	for delay, want := range map[float64]string{900: "self db-replication-lag warning", 0: "self db-replication-lag critical"} {
		update := row.Named("delay")
		update.Value = model.Float64(delay)
		row.Publish([]devices.Update{update})
		if got := new(devicetest.Checker).Failing(t, w.device, w.Recorder); got != want {
			t.Errorf("with a delay of %v s: %s", delay, got)
		}
	}
	s.run("STOP ALL SLAVES")
}

func (s *server) likeMySQL(replicationPrivilege string) {
	s.run("CREATE DATABASE shop", "CREATE TABLE shop.stock (id int PRIMARY KEY, n int)", "INSERT INTO shop.stock VALUES (1, 0), (2, 0)",
		"CREATE TABLE shop.bits AS SELECT b'00110001' + 0 AS v", "ALTER TABLE shop.bits MODIFY v BIT(8)",
		"CREATE FUNCTION shop.spend() RETURNS int DETERMINISTIC BEGIN DELETE FROM shop.stock; RETURN 1; END",
		"CREATE USER monitor IDENTIFIED BY '"+password+"'", "GRANT PROCESS, "+replicationPrivilege+" ON *.* TO monitor", "GRANT ALL ON shop.* TO monitor",
		"CREATE USER weak IDENTIFIED BY '"+password+"'", "GRANT SELECT ON shop.* TO weak", "CREATE USER copy", "GRANT REPLICATION SLAVE ON *.* TO copy",
		"SET GLOBAL sql_select_limit = 1")
	s.queries([][]string{
		{"SELECT v FROM bits", "int64", "v 49 good"},
		{"SELECT 1 AS v" + strings.Repeat(", 1", maxColumns), "int64", "v - bad", "unreadable more than 250 columns"},
	})
	s.timeouts("SELECT SLEEP(1000) AS v", "SELECT count(*) AS v FROM information_schema.PROCESSLIST WHERE info LIKE 'SELECT SLEEP%'")
	s.health("shop.stock")
	s.watch("weak").shows("unreadable PROCESS", "blocked_sessions - bad", "connections_used good", "checks [unreadable unreadable warning]")
	s.run("GRANT PROCESS ON *.* TO weak")
	s.watch("weak").shows("unreadable "+replicationPrivilege, "checks [unreadable unreadable warning]")
}
