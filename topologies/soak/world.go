package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies"

	"connectrpc.com/connect"
)

// world is the running network and the state of the test.
type world struct {
	cfg     config
	plan    *plan
	dir     string
	network *topologies.Network
	members []*member
	links   []*link
	views   []view
	random  *rand.Rand // used only by the planning goroutine
	oracle  oracle
	began   time.Time
	gauges  gauges
	events  *os.File // the log of actions, one per line
}

// member is a node.
type member struct {
	index          int
	name           string
	neverRestarted bool // it is never restarted, so that leaks show
	world          *world

	mu          sync.Mutex // guards the fields below
	client      *topologies.Client
	incarnation int
	busy        bool      // a fault is being applied to it
	changed     time.Time // when that ended
	users       map[string]bool
	heads       []string // earlier heads of its audit log
}

// link is the current state of an edge.
type link struct {
	edge
	index              int
	inviter, joiner    *member
	provider, consumer *member
	relay              *relay

	mu      sync.Mutex // guards the fields below
	paths   string     // what the provider exports
	right   string
	busy    bool
	changed time.Time
}

const everything = "/devices/**,/from/**"

// build creates the network and waits until it is up.
func build(ctx context.Context, cfg config) (w *world, err error) {
	w = &world{cfg: cfg, random: rand.New(rand.NewPCG(cfg.seed, 1)), dir: cfg.dir}
	w.plan = newPlan(w.random)
	w.views = w.plan.views()
	w.oracle.init(w)
	if w.dir == "" {
		if w.dir, err = os.MkdirTemp("", "banyan-soak-"); err != nil {
			return nil, err
		}
	} else if err := os.MkdirAll(w.dir, 0o700); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, w.shutDown(true))
			w = nil
		}
	}()
	if w.events, err = os.Create(filepath.Join(w.dir, "events")); err != nil {
		return w, err
	}
	w.progressf("seed %d: %s", cfg.seed, w.plan)
	file := filepath.Join(w.dir, "topology.yaml")
	if err := os.WriteFile(file, []byte(w.plan.topology()), 0o600); err != nil {
		return w, err
	}
	command := func(config string) []string {
		node := slices.Index(w.plan.names, filepath.Base(filepath.Dir(config)))
		return append(append([]string{"env", leafVariable + "=" + cfg.certLifetime.String()}, cfg.environment(node)...), cfg.program, "serve", config)
	}
	w.network, err = topologies.Up(ctx, topologies.Config{Dir: filepath.Join(w.dir, "network"), Command: command, LockWithin: time.Minute}, file)
	if err != nil {
		return w, err
	}
	for i, name := range w.plan.names {
		// The top node, the last one (a leaf) and every third are never restarted.
		w.members = append(w.members, &member{index: i, name: name, world: w, neverRestarted: i%3 == 0 || i == len(w.plan.names)-1, users: map[string]bool{}})
		if err := w.members[i].create(ctx, counterDevice, "counter", map[string]string{"poll_interval": "1h"}); err != nil {
			return w, err
		}
	}
	for i, e := range w.plan.edges {
		if err := w.makeLink(ctx, i, e); err != nil {
			return w, err
		}
	}
	w.began = time.Now()
	return w, nil
}

func (w *world) makeLink(ctx context.Context, index int, e edge) (err error) {
	l := &link{edge: e, index: index, provider: w.members[e.provider], consumer: w.members[e.consumer], paths: everything, right: "configure", changed: time.Now()}
	l.inviter, l.joiner = l.consumer, l.provider
	if e.consumerDials {
		l.inviter, l.joiner = l.provider, l.consumer
	}
	l.relay, err = newRelay(func() string {
		at, err := w.network.Listening(l.inviter.name)
		if err != nil {
			return "127.0.0.1:1" // nothing listens there
		}
		return at.Links
	})
	if err != nil {
		return err
	}
	w.links = append(w.links, l)
	return l.join(ctx)
}

// join links the two nodes with an invitation, as users do.
func (l *link) join(ctx context.Context) error {
	mount := map[string]string{"mount": "/from/" + l.provider.name}
	shown := map[string]string{"paths": l.paths, "right": l.right, "related": "false"} // the checks go by the paths alone
	invite := map[string]string{"name": l.joiner.name, "role": "consumer", "addresses": l.relay.address()}
	redeem := map[string]string{"name": l.inviter.name}
	ofConsumer, ofProvider := invite, redeem
	if l.consumerDials {
		invite["role"] = "provider"
		ofConsumer, ofProvider = redeem, invite
	}
	maps.Copy(ofConsumer, mount)
	maps.Copy(ofProvider, shown)
	invitation, err := l.inviter.call(ctx, "/links", "invite", invite)
	if err != nil {
		return fmt.Errorf("inviting %s at %s: %w", l.joiner.name, l.inviter.name, err)
	}
	redeem["token"] = invitation["token"]
	if _, err := l.joiner.call(ctx, "/links", "join", redeem); err != nil {
		return fmt.Errorf("joining %s at %s: %w", l.inviter.name, l.joiner.name, err)
	}
	return nil
}

func (l *link) String() string { return l.provider.name + "->" + l.consumer.name }

// ends returns both nodes, each with the path of its link.
func (l *link) ends() map[*member]string {
	return map[*member]string{l.provider: "/links/" + l.consumer.name, l.consumer: "/links/" + l.provider.name}
}

// shutDown stops the network, and removes it unless keep is true.
func (w *world) shutDown(keep bool) error {
	for _, m := range w.members {
		m.dropClient()
	}
	var err error
	if w.network != nil {
		err = w.network.Down(context.Background(), keep)
		w.network.Close()
	}
	for _, l := range w.links {
		l.relay.close()
	}
	if w.events != nil {
		err = errors.Join(err, w.events.Close())
	}
	if keep {
		w.progressf("the network lies in %s", w.dir)
		return err
	}
	if w.cfg.dir == "" {
		err = errors.Join(err, os.RemoveAll(w.dir))
	}
	return err
}

func (w *world) progressf(format string, args ...any) {
	elapsed := time.Duration(0)
	if !w.began.IsZero() {
		elapsed = time.Since(w.began).Round(time.Second)
	}
	w.oracle.print(fmt.Sprintf("%8s  ", elapsed) + fmt.Sprintf(format, args...))
}

// log writes a line to the file events, for investigating failures.
func (w *world) log(format string, args ...any) {
	w.oracle.mu.Lock()
	defer w.oracle.mu.Unlock()
	fmt.Fprintf(w.events, "%s %8s  %s\n", time.Now().UTC().Format("15:04:05.000"), time.Since(w.began).Round(100*time.Millisecond), fmt.Sprintf(format, args...))
}

// wait sleeps for d, or until ctx ends.
func wait(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}

// requestTimeout is the timeout of one request to a node.
const requestTimeout = 10 * time.Second

// adminClient returns a client for the node's administrator.
func (m *member) adminClient(ctx context.Context) (*topologies.Client, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.client != nil {
		return m.client, nil
	}
	c, err := m.world.network.Client(ctx, m.name, server.AdminName)
	if err == nil {
		m.client = c
	}
	return c, err
}

// dropClient drops the client: sessions end with the process.
func (m *member) dropClient() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.client != nil {
		m.client.Close()
		m.client = nil
	}
}

// ask makes one request. If the session ended with the node's process, it logs in again once.
func ask[Q, S any](ctx context.Context, m *member, method func(*topologies.Client) func(context.Context, *Q) (*S, error), q *Q) (*S, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for try := 0; ; try++ {
		c, err := m.adminClient(ctx)
		if err != nil {
			return nil, err
		}
		s, err := method(c)(ctx, q)
		if connect.CodeOf(err) != connect.CodeUnauthenticated || try > 0 {
			return s, err
		}
		m.dropClient()
	}
}

func (m *member) get(ctx context.Context, address string) (*apiv1.Reading, error) {
	return ask(ctx, m, func(c *topologies.Client) func(context.Context, *apiv1.GetRequest) (*apiv1.Reading, error) {
		return c.Tree.Get
	}, &apiv1.GetRequest{Address: address})
}

// textAt returns the text of a variable or setting, or the error in reading it.
func (m *member) textAt(ctx context.Context, address string) string {
	r, err := m.get(ctx, address)
	if err != nil {
		return "error: " + err.Error()
	}
	return r.GetValue().GetStringValue()
}

func (m *member) set(ctx context.Context, address, text string) error {
	_, err := ask(ctx, m, func(c *topologies.Client) func(context.Context, *apiv1.SetRequest) (*apiv1.SetResponse, error) {
		return c.Tree.Set
	},
		&apiv1.SetRequest{Address: address, Text: text})
	return err
}

func (m *member) create(ctx context.Context, path, kind string, texts map[string]string) error {
	_, err := ask(ctx, m, func(c *topologies.Client) func(context.Context, *apiv1.CreateRequest) (*apiv1.CreateResponse, error) {
		return c.Tree.Create
	},
		&apiv1.CreateRequest{Path: path, Kind: kind, Texts: texts})
	return err
}

func (m *member) remove(ctx context.Context, path string) error {
	_, err := ask(ctx, m, func(c *topologies.Client) func(context.Context, *apiv1.RemoveRequest) (*apiv1.RemoveResponse, error) {
		return c.Tree.Remove
	},
		&apiv1.RemoveRequest{Path: path, Below: true})
	if connect.CodeOf(err) == connect.CodeNotFound {
		return nil
	}
	return err
}

func (m *member) request(ctx context.Context, q *apiv1.CallRequest) (*apiv1.CallResponse, error) {
	return ask(ctx, m, func(c *topologies.Client) func(context.Context, *apiv1.CallRequest) (*apiv1.CallResponse, error) {
		return c.Tree.Call
	}, q)
}

// call calls a function, and returns its results as text.
func (m *member) call(ctx context.Context, path, function string, texts map[string]string) (map[string]string, error) {
	answer, err := m.request(ctx, &apiv1.CallRequest{Path: path, Function: function, Texts: texts})
	results := map[string]string{}
	for _, r := range answer.GetResults() {
		results[r.GetName()] = strings.Trim(r.GetValue().String(), `"`)
		if text := r.GetValue().GetStringValue(); text != "" {
			results[r.GetName()] = text
		}
	}
	return results, err
}
