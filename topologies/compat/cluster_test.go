package compat

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestRollingUpgrade upgrades a cluster of the release one member at a time, while clients create
// contexts, put messages and send events. The leadership goes back and forth between the versions,
// so that each applies the other's writes. Afterwards every member must have all that was confirmed,
// and the history that each of them recorded.
func TestRollingUpgrade(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		t.Log("only members of the release before work with this one")
		return
	}
	c := newCluster(t, release)
	c.cli("create", "/maintenance/nightly", "maintenance", "paths=/devices/none", "at=02:00", "duration=1h")
	c.cli("create", "/queues/jobs", "queue")
	c.cli("create", "/devices/syslog", "syslog", "udp="+porttest.ReserveUDP(t)) // a newer leader writes heartbeats for it
	c.cli("create", pump, "simulator", "poll_interval=200ms")
	c.cli("create", "/channels/off", "webhook", "url=http://"+porttest.Reserve(t), "enabled=false")
	var recorded []string // a sample of each term
	load := c.startLoad()
	for i, m := range c.members {
		load.advance()
		recorded = append(recorded, c.nextSample())
		if settings := c.cli("export", "/maintenance"); strings.Contains(settings, "timezone") {
			t.Errorf("settings are migrated before %s is upgraded:\n%s", m.name, settings)
		}
		c.stopMember(m)
		c.startMember(m, current)
		c.lead(m)
		load.advance()
		recorded = append(recorded, c.nextSample())
		if i+1 < len(c.members) {
			// A newer leader would add settings to these that the release cannot open.
			c.cli("create", "/routes/"+m.name, "route", "channel=/channels/off")
			c.cli("invite", m.name, "--as", "provider", "--export", pump+"/**")
			c.lead(c.members[i+1]) // still of the release
		}
	}
	load.stop()
	c.version = current
	for _, m := range c.members {
		c.lead(m)
		load.requireStored()
		for _, sample := range recorded {
			c.await(regexp.QuoteMeta(sample), "history", pump+":polls", "--json")
		}
	}
	c.await(`(?s)from: .*timezone: UTC`, "export", "/maintenance")
	c.cli("audit", "verify")
	for _, m := range c.members {
		for _, name := range []string{"cluster/diverged.json", "replaced", "cluster/replaced"} {
			if _, err := os.Stat(c.file(m.name + "/" + name)); err == nil {
				t.Errorf("member %s was found to differ from the others: it has %s", m.name, name)
			}
		}
	}
}

// TestClusterSkipsReleases stops all members of an older release, and starts them with this one.
func TestClusterSkipsReleases(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.has(t, "cluster") || release.isPrevious(t, current) {
		return
	}
	c := newCluster(t, release)
	c.cli("create", pump, "simulator", "poll_interval=200ms", "seed=4711")
	recorded := c.nextSample()
	for _, m := range slices.Backward(c.members) {
		c.stopMember(m)
	}
	for _, m := range c.members {
		c.startMember(m, current)
	}
	c.version = current
	eventually(t, func() error { // the upgrade may have ended the session
		_, err := current.run(c.home, c.password+"\n", "login", c.api, "--ca", c.file("data/ca.pem"), "--name", "admin")
		return err
	})
	c.await("", "set", pump+":step", "3")
	for _, m := range c.members {
		c.lead(m)
		c.await(`^4711 +good`, "get", pump+":seed")
		c.await(regexp.QuoteMeta(recorded), "history", pump+":polls", "--json")
		eventually(t, func() error {
			if !c.hasSegmentedHistory(m.name) {
				return fmt.Errorf("the history of %s has the old format", m.name)
			}
			return nil
		})
	}
}

// nextSample returns a sample that the leader records from now on.
func (c *cluster) nextSample() (sample string) {
	since := time.Now().UTC().Format(time.RFC3339Nano)
	eventually(c.t, func() error {
		out, err := c.version.run(c.home, "", "history", pump+":polls", "--since", since, "--json")
		// The first may be the one that held before.
		if all := regexp.MustCompile(`"time":"[^"]+","value":[^,]+,"quality":"good"`).FindAllString(out, 2); len(all) == 2 {
			sample = all[1]
			return nil
		}
		return fmt.Errorf("no new sample: %w\n%s", err, out)
	})
	return sample
}

type member struct {
	name, address, api, links string
	process                   *exec.Cmd
}

// cluster is three members whose directories are in one home. The embedded node runs the CLI.
type cluster struct {
	*node
	members []*member
}

func newCluster(t *testing.T, v version) *cluster {
	c := &cluster{node: &node{t: t, home: t.TempDir(), version: v}}
	for i, name := range []string{"data", "b", "c"} {
		// Ports must outlast restarts. Each member has an address that no other test uses.
		at := reserveAddresses(t, fmt.Sprint("127.0.77.", i+1), 3)
		c.members = append(c.members, &member{name: name, address: at[0], api: at[1], links: at[2]})
	}
	first := c.members[0]
	c.api = first.api
	c.password = c.cli("init", "--dir", first.name, "--name", "hq", "--api", first.api, "--links", first.links, "--recovery-key", "key")
	c.startMember(first, v)
	eventually(t, func() error {
		_, err := v.run(c.home, c.password+"\n", "login", c.api, "--ca", c.file("data/ca.pem"), "--name", "admin")
		return err
	})
	c.cli("cluster", "init", "--member", first.name, "--address", first.address)
	for _, m := range c.members[1:] {
		c.cli("cluster", "join", c.cli("cluster", "invite"), "--dir", m.name, "--member", m.name, "--address", m.address, "--api", m.api, "--links", m.links)
		c.startMember(m, v)
	}
	c.lead(first)
	return c
}

func reserveAddresses(t *testing.T, host string, count int) (addresses []string) {
	for range count {
		addresses = append(addresses, net.JoinHostPort(host, porttest.ReservePort(t)))
	}
	return addresses
}

func (c *cluster) startMember(m *member, v version) {
	log, err := os.CreateTemp(c.home, "log")
	if err != nil {
		c.t.Fatal(err)
	}
	defer log.Close()
	process := v.command(context.Background(), c.home, "serve", "--dir", m.name)
	process.Stderr = log
	if err := process.Start(); err != nil {
		c.t.Fatal(err)
	}
	m.process = process
	c.t.Cleanup(func() {
		_ = process.Process.Kill() // it may have been stopped already
		_ = process.Wait()
		if text, _ := os.ReadFile(log.Name()); c.t.Failed() {
			c.t.Logf("log of member %s of %s:\n%s", m.name, v.name, text)
		}
	})
}

func (c *cluster) stopMember(m *member) {
	if err := m.process.Process.Signal(syscall.SIGTERM); err != nil {
		c.t.Fatal(err)
	}
	if err := m.process.Wait(); err != nil {
		c.t.Fatalf("stopping member %s: %v", m.name, err)
	}
}

// lead waits until all members are up and m is the leader.
func (c *cluster) lead(m *member) {
	c.t.Helper()
	eventually(c.t, func() error {
		out, err := c.version.run(c.home, "", "cluster", "status", "--json")
		if err != nil || !strings.Contains(out, `"tolerance":1`) {
			return fmt.Errorf("the cluster is not healthy: %w\n%s", err, out)
		}
		if strings.Contains(out, `"leader":"`+m.name+`"`) {
			return nil
		}
		_, err = c.version.run(c.home, "", "cluster", "transfer", m.name)
		return fmt.Errorf("%s does not lead: %w\n%s", m.name, err, out)
	})
}

// write is one kind of write. Each has its own client, which numbers them from 1.
type write struct {
	route, body string   // %d is the number
	list        []string // a command that prints all that are stored
	text        string   // how the command prints one
	// once says that no write may be stored twice. The release ignores the key of events.
	once bool

	mu        sync.Mutex // guards confirmed
	confirmed []int
}

func (w *write) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.confirmed)
}

type load struct {
	*cluster
	writes  []*write
	client  *http.Client
	token   string
	stopped atomic.Bool
	clients sync.WaitGroup
}

// newLoad makes a client that has not begun to write.
func (c *cluster) newLoad() *load {
	pem, err := os.ReadFile(c.file("data/ca.pem"))
	if err != nil {
		c.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	l := &load{cluster: c, token: c.cli("tokens", "add", "load"), writes: []*write{
		{route: "/api/v1/contexts", body: `{"path":"/made/n%d","kind":"folder"}`, list: []string{"ls", "/made", "--json"}, text: `"/made/n%d"`, once: true},
		{route: "/api/v1/functions/queues/jobs:put", body: `{"arguments":{"body":"job %d"}}`, list: []string{"queue", "peek", "/queues/jobs", "--count", "1000", "--json"}, text: `"job %d"`, once: true},
		{route: "/v1/events", body: `{"source":"load","message":"event %d"}`, list: []string{"events", "--source", "load", "--limit", "0", "--json"}, text: `"event %d"`},
	}}
	l.client = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}}
	c.t.Cleanup(l.stop)
	return l
}

func (c *cluster) startLoad() *load {
	l := c.newLoad()
	for i, w := range l.writes {
		l.clients.Go(func() { l.run(i, w) })
	}
	return l
}

// run repeats each write with its key at the next member until it is confirmed. It gives up on one
// that stays refused: the release cannot repeat an interrupted put.
func (l *load) run(kind int, w *write) {
	const maxWrites, maxRefusals = 1000, 5 // one peek lists 1000 messages
	for number, at := 1, 0; number <= maxWrites && !l.stopped.Load(); number++ {
		for refusals := 0; refusals < maxRefusals && !l.stopped.Load(); at++ {
			time.Sleep(10*time.Millisecond + time.Duration(number)*200*time.Microsecond) // so that maxWrites last two minutes
			status := l.post(l.members[at%len(l.members)], w.route, fmt.Sprintf("%016x%016x", kind, number), fmt.Sprintf(w.body, number))
			if status/100 == 2 {
				w.mu.Lock()
				w.confirmed = append(w.confirmed, number)
				w.mu.Unlock()
				break
			}
			if status != 0 {
				refusals++
			}
		}
	}
}

// post returns the status, or 0 if there was no response.
func (l *load) post(to *member, route, key, body string) int {
	request, _ := http.NewRequest(http.MethodPost, "https://"+to.api+route, strings.NewReader(body)) // the URL is valid
	request.Header = http.Header{"Authorization": {"Bearer " + l.token}, "Content-Type": {"application/json"}, "Idempotency-Key": {key}}
	response, err := l.client.Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.StatusCode
}

// advance waits until more writes of each kind are confirmed.
func (l *load) advance() {
	l.t.Helper()
	for _, w := range l.writes {
		want := w.count() + 3
		eventually(l.t, func() error {
			if w.count() < want {
				return fmt.Errorf("%s confirms no more writes after %d", w.route, w.count())
			}
			return nil
		})
	}
}

func (l *load) stop() {
	l.stopped.Store(true)
	l.clients.Wait()
	l.client.CloseIdleConnections()
}

func (l *load) requireStored() {
	l.t.Helper()
	for _, w := range l.writes {
		listed := l.cli(w.list...)
		for _, number := range w.confirmed {
			text := fmt.Sprintf(w.text, number)
			if copies := strings.Count(listed, text); copies == 0 || copies > 1 && w.once {
				l.t.Fatalf("the confirmed write %s is stored %d times", text, copies)
			}
		}
		l.t.Logf("%s: all %d confirmed writes are stored", w.route, len(w.confirmed))
	}
}
