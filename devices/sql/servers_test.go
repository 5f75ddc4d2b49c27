package sql

import (
	"context"
	stdsql "database/sql"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"

	"github.com/jackc/pgx/v5/pgconn"
)

const password = "hush-hush"

// server is a database server of Debian's package, on a loopback port, with TLS.
type server struct {
	*testing.T
	scheme, database, home, port, ca, socket string

	owner   *syscall.Credential // nil unless the tests run as root, which servers refuse
	command []string
	signal  os.Signal
	process *exec.Cmd
	// connect opens an administrator's session.
	connect func() (run func(string) error, end func(), err error)
}

func newServer(t *testing.T, scheme, database, account string) *server {
	home, err := os.MkdirTemp("/tmp", "banyan-sql-") // another user cannot reach a directory below t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	authority := devicetest.NewAuthority(t)
	s := &server{T: t, scheme: scheme, database: database, home: home, ca: authority.PEM}
	t.Cleanup(func() {
		s.stop()
		if log, _ := os.ReadFile(home + "/log"); t.Failed() {
			t.Logf("%s", log[max(0, len(log)-600):])
		}
		_ = os.RemoveAll(home)
	})
	_, s.port, _ = net.SplitHostPort(porttest.Reserve(t))
	if os.Getuid() == 0 {
		found, err := user.Lookup(account)
		s.must(err)
		uid, _ := strconv.Atoi(found.Uid)
		gid, _ := strconv.Atoi(found.Gid)
		s.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		s.must(os.Chown(home, uid, gid))
	}
	certificate, key := authority.Issue(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "127.0.0.1")
	s.write("cert", certificate)
	s.write("key", key)
	return s
}

func (s *server) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *server) write(name, content string) {
	s.must(os.WriteFile(filepath.Join(s.home, name), []byte(content), 0o600))
	if s.owner != nil {
		s.must(os.Chown(filepath.Join(s.home, name), int(s.owner.Uid), int(s.owner.Gid)))
	}
}

func (s *server) program(command ...string) *exec.Cmd {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.SysProcAttr = s.home, &syscall.SysProcAttr{Credential: s.owner}
	cmd.Env = []string{"HOME=" + s.home, "TMPDIR=" + s.home, "PATH=/usr/sbin:/usr/bin:/bin", "TZ=Asia/Tokyo"}
	return cmd
}

func (s *server) prepare(command ...string) {
	if out, err := s.program(command...).CombinedOutput(); err != nil {
		s.Fatalf("%s: %v: %s", command[0], err, out)
	}
}

func (s *server) start() {
	log, err := os.Create(s.home + "/log")
	s.must(err)
	defer log.Close()
	s.process = s.program(s.command...)
	s.process.Stderr = log
	s.must(s.process.Start())
	devicetest.Eventually(s, func() error {
		_, end, err := s.connect()
		if err == nil {
			end()
		}
		return err
	})
}

func (s *server) stop() {
	if s.process != nil && s.process.Process != nil {
		_ = s.process.Process.Signal(s.signal)
		_ = s.process.Wait()
		s.process = nil
	}
}

// session opens an administrator's session and runs statements in it.
func (s *server) session(statements ...string) (run func(string) error, end func()) {
	s.Helper()
	run, end, err := s.connect()
	s.must(err)
	s.Cleanup(end)
	for _, text := range statements {
		if err := run(text); err != nil {
			s.Fatalf("%s: %v", text, err)
		}
	}
	return run, end
}

func (s *server) run(statements ...string) {
	s.Helper()
	_, end := s.session(statements...)
	end()
}

// startPostgres starts a primary, or a standby of one.
func startPostgres(t *testing.T, primary *server) *server {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if len(found) == 0 {
		t.Fatal("PostgreSQL is missing: `tools/peers long` installs it")
	}
	bin, s := found[len(found)-1], newServer(t, "postgres", "postgres", "postgres")
	s.write("hba", "local all all trust\nlocal replication all trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n")
	if primary == nil {
		s.prepare(bin+"/initdb", "-D", "data", "-U", "admin", "-E", "UTF8", "--no-locale", "--no-sync")
	} else {
		s.prepare(bin+"/pg_basebackup", "-D", "data", "-h", primary.home, "-p", primary.port, "-U", "admin", "-R", "-C", "-S", "second", "-c", "fast", "--no-sync")
	}
	s.socket, s.signal = s.home+"/.s.PGSQL."+s.port, syscall.SIGINT
	s.command = []string{
		bin + "/postgres", "-D", "data", "-h", "127.0.0.1", "-p", s.port, "-k", s.home, "--hba_file=" + s.home + "/hba", "--fsync=off", "--shared_buffers=16MB",
		"--ssl=on", "--ssl_cert_file=" + s.home + "/cert", "--ssl_key_file=" + s.home + "/key", "--max_connections=23", "--deadlock_timeout=10ms",
		"--datestyle=German", "--autovacuum=off", "--wal_retrieve_retry_interval=100ms",
	}
	s.connect = func() (func(string) error, func(), error) {
		ctx := context.Background()
		conn, err := pgconn.Connect(ctx, fmt.Sprintf("%s host=%s port=%s user=admin dbname=postgres", postgresDefaults, s.home, s.port))
		return func(text string) error { return conn.Exec(ctx, text).Close() }, func() { _ = conn.Close(ctx) }, err
	}
	s.start()
	return s
}

func startMariaDB(t *testing.T) *server {
	s := newServer(t, "mysql", "shop", "mysql")
	data := []string{"--no-defaults", "--datadir=" + s.home + "/data", "--innodb-log-file-size=4M", "--innodb-buffer-pool-size=16M", "--innodb-flush-method=nosync"}
	s.prepare(append(append([]string{needs.Program(t, "mariadb-install-db")}, data...), "--auth-root-authentication-method=normal", "--skip-test-db")...)
	s.serveMySQL(append([]string{needs.Program(t, "mariadbd")}, data...))
	return s
}

func (s *server) serveMySQL(command []string) {
	s.socket, s.signal = s.home+"/socket", syscall.SIGTERM
	s.command = append(command, "--bind-address=127.0.0.1", "--port="+s.port, "--socket="+s.socket, "--skip-name-resolve", "--max-connections=20",
		"--ssl-cert="+s.home+"/cert", "--ssl-key="+s.home+"/key", "--require-secure-transport", "--default-time-zone=-05:00", "--max-allowed-packet=64M",
		"--server-id=1", "--log-bin=log", "--replicate-same-server-id", "--log-slave-updates=0")
	s.connect = func() (func(string) error, func(), error) {
		db, err := stdsql.Open("mysql", "root@unix("+s.socket+")/")
		if err != nil {
			return nil, nil, err
		}
		db.SetMaxOpenConns(1)
		if err := db.Ping(); err != nil {
			_ = db.Close()
			return nil, nil, err
		}
		return func(text string) error {
			_, err := db.Exec(text)
			return err
		}, func() { _ = db.Close() }, nil
	}
	s.start()
}
