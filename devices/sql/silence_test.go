package sql

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
)

func TestHeavyPostgreSQLWithBrokenArchiving(t *testing.T) {
	needs.Time(t)
	s := startPostgres(t, nil)
	s.run("CREATE USER monitor PASSWORD '"+password+"' IN ROLE pg_monitor", "CREATE USER weak PASSWORD '"+password+"'", "ALTER SYSTEM SET archive_mode = on")
	s.stop()
	s.start()
	w := s.watch("monitor")
	archiveWith := func(command string) {
		s.run("ALTER SYSTEM SET archive_command = '"+command+"'", "SELECT pg_reload_conf()")
	}
	waitSince := func(age time.Duration) {
		waiting, _ := filepath.Glob(s.home + "/data/pg_wal/archive_status/*.ready")
		for _, file := range waiting {
			s.must(os.Chtimes(file, time.Time{}, time.Now().Add(-age)))
		}
	}

	archiveWith("/no/such/program")
	s.run("SELECT txid_current()", "SELECT pg_switch_wal()")
	waitSince(20 * time.Minute)
	w.shows("archiving_fails false good", "checks [archive_wait db-archiving warning]", "software_version good")
	waitSince(2 * time.Hour)
	w.shows("checks [archive_wait db-archiving critical]")
	s.watch("weak").shows("failed_queries 0", "archive_wait - bad/not-supported", "checks [sees_all_sessions db-privileges warning]")

	// A restart makes the archiver try again at once.
	for _, c := range [][]string{{"false", "checks [archiving_fails db-archiving critical]"}, {"true", "archive_wait 0 good", "checks []"}} {
		archiveWith(c[0])
		s.stop()
		s.start()
		w.shows(c[1:]...)
	}
}

func TestHeavyCertificateWithoutNames(t *testing.T) {
	needs.Time(t)
	s, authority := startPostgres(t, nil), devicetest.NewAuthority(t)
	s.run("CREATE USER monitor PASSWORD '" + password + "'")
	certificate, key := authority.Issue(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "CN=db1")
	s.write("cert", certificate)
	s.write("key", key)
	s.stop()
	s.start()

	s.watch("monitor", "server_subject=CN=db1").fails("untrusted CA")
	s.ca = authority.PEM
	s.watch("monitor").fails(`only the subject "CN=db1"`)
	s.watch("monitor", "server_subject=CN=db2").fails("which is not server_subject")
	s.watch("monitor", "server_subject=CN=db1").shows("version good")
	if _, err := open(t, "url="+s.url(), "user=monitor", "server_subject=CN=db1"); err == nil {
		t.Error("a subject is accepted from any public CA")
	}
}
