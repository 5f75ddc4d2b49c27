package topologies

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

// postgres is a server of Debian's package that demands TLS and a password.
type postgres struct {
	*clusterTrial
	bin, home, port, ca string
	owner               *syscall.Credential // nil unless the tests run as root, which it refuses
	server              *exec.Cmd
}

func startPostgres(c *clusterTrial) *postgres {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if len(found) == 0 {
		c.Fatal("PostgreSQL is missing: `tools/peers long` installs it")
	}
	// Another user cannot reach a directory below t.TempDir.
	home, err := os.MkdirTemp("/tmp", "banyan-postgres-")
	c.must(err)
	c.Cleanup(func() { _ = os.RemoveAll(home) })
	p := &postgres{clusterTrial: c, bin: filepath.Dir(found[len(found)-1]), home: home}

	web := httptest.NewTLSServer(nil) // for its certificate of 127.0.0.1
	web.Close()
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	c.must(err)
	p.ca = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
	files := map[string]string{
		"cert": p.ca, "key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		"password": "hush-hush", "hba": "hostssl all all 127.0.0.1/32 scram-sha-256\n",
	}
	for name, content := range files {
		c.must(os.WriteFile(filepath.Join(home, name), []byte(content), 0o600))
	}
	if os.Getuid() == 0 {
		account, err := user.Lookup("postgres")
		c.must(err)
		uid, _ := strconv.Atoi(account.Uid)
		gid, _ := strconv.Atoi(account.Gid)
		p.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		for name := range files {
			c.must(os.Chown(filepath.Join(home, name), uid, gid))
		}
		c.must(os.Chown(home, uid, gid))
	}
	if out, err := p.command("initdb", "-D", "data", "-U", "banyan", "--pwfile", "password", "-A", "scram-sha-256", "-E", "UTF8", "--no-locale", "--no-sync").CombinedOutput(); err != nil {
		c.Fatalf("initdb: %v: %s", err, out)
	}
	_, p.port, _ = net.SplitHostPort(porttest.Reserve(c.T))
	c.Cleanup(p.stop)
	p.start()
	return p
}

func (p *postgres) command(program string, arguments ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(p.bin, program), arguments...)
	cmd.Dir, cmd.SysProcAttr = p.home, &syscall.SysProcAttr{Credential: p.owner}
	cmd.Env = []string{"PGPASSWORD=hush-hush", "PGCLIENTENCODING=UTF8", "HOME=" + p.home}
	return cmd
}

func (p *postgres) start() {
	p.until("PostgreSQL answers", func() error {
		// Its port can be in use for a moment, as the source of a connection.
		if _, err := os.Stat(p.home + "/data/postmaster.pid"); p.server != nil && err != nil {
			p.stop()
		}
		if p.server == nil {
			p.server = p.command("postgres", "-D", "data", "-h", "127.0.0.1", "-p", p.port, "-k", "", "-c", "hba_file="+p.home+"/hba", "-c", "fsync=off",
				"-c", "shared_buffers=16MB", "-c", "ssl=on", "-c", "ssl_cert_file="+p.home+"/cert", "-c", "ssl_key_file="+p.home+"/key")
			p.must(p.server.Start())
			for began := time.Now(); fileSize(p.home+"/data/postmaster.pid") <= 0 && time.Since(began) < 20*time.Second; {
				time.Sleep(20 * time.Millisecond)
			}
		}
		_, err := p.query("SELECT 1")
		return err
	})
}

// stop ends the server without a checkpoint, as a crash does.
func (p *postgres) stop() {
	if p.server != nil {
		_ = errors.Join(p.server.Process.Signal(syscall.SIGQUIT), p.server.Wait())
		p.server = nil
	}
}

func (p *postgres) query(sql string) (string, error) {
	out, err := p.command("psql", "-XAt", "-h", "127.0.0.1", "-p", p.port, "-U", "banyan", "-d", "postgres", "-c", sql).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

func (p *postgres) answers(sql, want string) {
	p.Helper()
	p.until(sql, func() error {
		got, err := p.query(sql)
		if err == nil && got != want {
			time.Sleep(200 * time.Millisecond) // each try starts two processes
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return err
	})
}

func (p *postgres) addSink(name, data, password string) {
	p.at("hq", "creating a sink", func(client *Client) error {
		err := client.create(p.Context(), model.MustPath("/sinks/"+name), "postgres-sink", "", map[string]model.Value{
			"address": model.String("127.0.0.1:" + p.port), "ca": model.String(p.ca), "username": model.String("banyan"), "password": model.String(password),
			"database": model.String("postgres"), "data": model.String(data), "every": model.Duration(100 * time.Millisecond),
		})
		if model.KindOf(err) == model.KindExists {
			return nil
		}
		return err
	})
}

func (p *postgres) sinkShows(address, part string) {
	p.Helper()
	p.at("hq", address, func(client *Client) error {
		var got struct{ Value any }
		if err := p.rest(client, http.MethodGet, "/values/sinks/"+address, "", &got); err != nil || strings.Contains(fmt.Sprint(got.Value), part) {
			return err
		}
		return fmt.Errorf("it is %v, want %s", got.Value, part)
	})
}

// flowing waits until the node has confirmed more events, and some of them are in the table.
func (p *postgres) flowing(done *confirmations) {
	p.Helper()
	p.answers(fmt.Sprintf("SELECT count(*) > %d FROM banyan_events WHERE name = 'trial'", done.count.Load()+100), "t")
}

// hasEachOnce compares the table with the writer's own record, and with the node's log.
func (p *postgres) hasEachOnce(done *confirmations) {
	events := p.hasAll("hq", done)
	p.answers(fmt.Sprintf("SELECT count(*) >= %d FROM banyan_events WHERE name = 'trial'", len(events)), "t")
	rows, err := p.query("SELECT message, id FROM banyan_events WHERE name = 'trial' ORDER BY seq")
	p.must(err)
	seen, last := map[string]bool{}, uint64(0)
	for row := range strings.SplitSeq(rows, "\n") {
		message, id, _ := strings.Cut(row, "|")
		at, err := model.ParsePosition(id[strings.LastIndex(id, "/")+1:])
		p.must(err)
		if _, logged := events[message]; !logged { // written as the writer stopped
			events = p.eventsAt("hq")
		}
		if seen[message] || at.Number <= last || events[message] != at.String() {
			p.Fatalf("the row %s is repeated, out of order, or not the event at %q", row, events[message])
		}
		seen[message], last = true, at.Number
	}
	for message := range done.events {
		if !seen[message] {
			p.Errorf("the confirmed event %s is not in the table", message)
		}
	}
	p.sinkShows("events:state", "ok")
	p.at("hq", "reading what was dropped", func(client *Client) error {
		var dropped struct{ Value string }
		err := p.rest(client, http.MethodGet, "/values/sinks/events:dropped", "", &dropped)
		if err == nil && dropped.Value != "0" {
			p.Errorf("%s events count as dropped", dropped.Value)
		}
		return err
	})
	p.Logf("%d events confirmed, %d in the table", done.count.Load(), len(seen))
}

func TestHeavyPostgresSinkSurvivesKills(t *testing.T) {
	needs.Time(t)
	p := startPostgres(upClusters(t, `
network: sinks
nodes:
  hq:
    devices: {/devices/sim: {kind: simulator, points: 1, poll_interval: 1s}}
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/sim:polls", when: value > 0, severity: critical}
`))
	p.at("hq", "making a token", func(client *Client) error {
		made, err := client.call(t.Context(), model.MustPath("/users/admin"), "create_token", map[string]string{"name": "writer"})
		p.tokens["hq"] = made["token"]
		return err
	})
	p.addSink("wrong", "events", "guessed")
	p.sinkShows("wrong:detail", "password authentication failed")
	p.at("hq", "removing a sink", func(client *Client) error { return client.remove(t.Context(), model.MustPath("/sinks/wrong")) })
	for _, data := range []string{"events", "alerts", "history"} {
		p.addSink(data, data, "hush-hush")
	}
	p.at("hq", "appending odd text", func(client *Client) error {
		odd := &apiv1.Event{Name: "odd", Message: "a\x00 \\u0000 ü'); --", Raw: []byte{0, 0xff}, Fields: []*apiv1.EventField{{Name: "k\x00", Value: structpb.NewStringValue("v\x00")}}}
		_, err := callAPI(t.Context(), client, client.Events.Append, &apiv1.AppendRequest{Path: "/devices/sim", Events: []*apiv1.Event{odd}})
		return err
	})
	p.answers("SELECT DISTINCT node, path, message, raw, fields FROM banyan_events WHERE name = 'odd'", "hq|/devices/sim|a\ufffd \\u0000 ü'); --|\\x00ff|{\"k\ufffd\": \"v\ufffd\"}")
	p.answers("SELECT transition, severity, subject FROM banyan_alerts WHERE definition = '/alerts/hot'", "raised|critical|/devices/sim")
	p.answers("SELECT count(*) > 1 FROM banyan_history WHERE variable = 'polls' AND quality = 'good' AND value = text::float", "t")

	done := p.keepWriting("hq", 50, 10*time.Millisecond)
	for round := range trialSize(t, "BANYAN_SINK_KILLS", 10) {
		p.flowing(done)
		time.Sleep(durationBelow(seedtest.Rand(t), 100*time.Millisecond)) // to hit each step of a round
		if round == 3 {
			p.stop()
			p.sinkShows("events:state", "failing")
			p.start()
		}
		p.kill("hq", 0)
		p.revive("hq")
	}
	p.flowing(done)
	p.hasEachOnce(done)
}

func TestHeavyPostgresSinkAcrossFailovers(t *testing.T) {
	needs.Time(t)
	p := startPostgres(upClusters(t, `
network: sinks
nodes:
  hq: {members: 3, devices: {/devices/sim: {kind: simulator, points: 1, poll_interval: 1h}}}
`))
	p.addSink("events", "events", "hush-hush")
	p.sinkShows("events:state", "ok")
	// A new leader that started over instead of resuming would bring these rows back.
	early, err := p.query("WITH gone AS (DELETE FROM banyan_events RETURNING id, seq) SELECT id FROM gone ORDER BY seq LIMIT 1")
	if err != nil || early == "" {
		t.Fatalf("no early rows: %v", err)
	}
	done := p.keepWriting("hq", 50, 20*time.Millisecond)
	for range 2 {
		leader := p.whole("hq")
		p.flowing(done)
		p.kill("hq", leader)
		p.flowing(done)
	}
	p.hasEachOnce(done)
	p.answers("SELECT count(*) FROM banyan_events WHERE id = '"+early+"'", "0")
}
