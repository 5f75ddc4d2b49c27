package topologies

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/server"
)

// Up reconciles the network in cfg.Dir with a topology file. It creates, starts and links what is
// missing, and removes what the file no longer declares. It is idempotent. On failure it stops the
// nodes that it started. The caller must call Close.
func Up(ctx context.Context, cfg Config, file string) (*Network, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	topology, err := ReadFile(file, cfg.Drivers)
	if err != nil {
		return nil, err
	}
	if err := claimDir(&cfg, topology); err != nil {
		return nil, err
	}
	n := newNetwork(cfg, topology)
	if err := n.withState(func(s *state) error { return n.up(ctx, s) }); err != nil {
		n.Close()
		return nil, err
	}
	return n, nil
}

// claimDir prepares the directory for this network. It refuses one that belongs to another.
func claimDir(cfg *Config, topology *Topology) error {
	dir := cfg.Dir
	_, err := os.Stat(dir)
	made := errors.Is(err, fs.ErrNotExist)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	unlock, err := lock(dir, cfg.LockWithin)
	if err != nil {
		return err
	}
	defer unlock()
	s, err := readState(dir)
	switch {
	case model.KindOf(err) == model.KindNotFound:
		if entries, err := os.ReadDir(dir); err != nil || slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == nodesDir || e.Name() == secretsDir }) {
			return errors.Join(err, &model.Error{
				Kind: model.KindExists, Detail: dir + " holds nodes or secrets that are of no network", Remedy: "choose another directory with --dir",
			})
		}
		s = &state{Network: topology.Name, Made: made, Nodes: map[string]*nodeState{}}
	case err != nil:
		return err
	case s.Network != topology.Name:
		return &model.Error{
			Kind: model.KindExists, Detail: fmt.Sprintf("%s holds the network %s, and the file has %s", dir, s.Network, topology.Name),
			Remedy: "choose another directory with --dir, or end that network with `banyan topology down --dir " + dir + "`",
		}
	}
	for _, sub := range []string{nodesDir, secretsDir} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o700); err != nil {
			return err
		}
	}
	if err := atomicfile.Replace(filepath.Join(dir, topologyFile), topology.Source, 0o600); err != nil {
		return err
	}
	return s.write(dir)
}

// up does the work of Up under the directory lock.
func (n *Network) up(ctx context.Context, s *state) error {
	for _, name := range n.undeclaredNodes(s) {
		n.progressf("%s: is not in the file any more", name)
		if err := errors.Join(n.stopNodes(s, []string{name}), n.removeNode(name)); err != nil {
			return err
		}
		delete(s.Nodes, name)
	}
	for i := range n.topology.Nodes {
		if err := n.initNode(ctx, s, &n.topology.Nodes[i]); err != nil {
			return fmt.Errorf("%s: %w", n.topology.Nodes[i].Name, err)
		}
	}
	if err := n.stopMoved(s); err != nil {
		return err
	}
	started, err := n.startNodes(ctx, s, n.topology.Names())
	if err == nil {
		err = n.formClusters(ctx, s)
	}
	if err == nil {
		err = n.configure(ctx, s)
	}
	if err != nil {
		return errors.Join(err, n.stopNodes(s, started))
	}
	return nil
}

// initNode initializes a node's directory and administrator, once. It recreates a half-initialized
// node, which has never been used.
func (n *Network) initNode(ctx context.Context, s *state, node *Node) error {
	entry := s.Nodes[node.Name]
	if entry == nil {
		entry = &nodeState{}
		s.Nodes[node.Name] = entry
	}
	if entry.Ready {
		return nil
	}
	if err := s.write(n.cfg.Dir); err != nil { // record the node first, so that Down can clean up after a crash
		return err
	}
	n.progressf("%s: making it", node.Name)
	dir := n.nodeDir(node.Name)
	if err := n.removeNode(node.Name); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	var hosts []string
	if host, _, err := net.SplitHostPort(node.Listeners.API); err == nil {
		hosts = []string{host}
	}
	made, err := server.Init(ctx, dir, node.Name, hosts)
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(n.passwordFile(node.Name, made.AdminName), []byte(made.Password+"\n"), 0o600); err != nil {
		return err
	}
	entry.Ready = true
	return s.write(n.cfg.Dir)
}

// stopMoved stops running nodes whose listener addresses have changed in the file.
func (n *Network) stopMoved(s *state) error {
	var moved []string
	for i := range n.topology.Nodes {
		node := &n.topology.Nodes[i]
		entry := s.Nodes[node.Name]
		l := node.Listeners
		if !entry.alive() {
			continue
		}
		linksMoved := l.Links != "" && l.Links != entry.Links
		apiMoved := l.API != "" && l.API != entry.API
		if linksMoved || apiMoved || httpMoved(l.HTTP, entry.HTTP) {
			moved = append(moved, node.Name)
		}
	}
	return n.stopNodes(s, moved)
}

// startNodes starts the stopped ones of the named nodes in parallel, waits until they are healthy
// and returns their names. On failure it stops them again.
func (n *Network) startNodes(ctx context.Context, s *state, names []string) ([]string, error) {
	var work sync.WaitGroup
	var started []string
	problems := make([]error, len(names))
	for i, name := range names {
		entry := s.Nodes[name]
		node, known := n.topology.Node(name)
		if !known || entry == nil || !entry.Ready {
			return nil, &model.Error{Kind: model.KindNotFound, Detail: name + " was not made yet", Remedy: "use `banyan topology up`"}
		}
		if entry.Cluster != "" {
			if !entry.anyAlive() {
				started = append(started, name)
			}
			work.Go(func() { problems[i] = n.startMembers(ctx, name, entry) })
			continue
		}
		if entry.alive() {
			continue
		}
		started = append(started, name)
		work.Go(func() { problems[i] = n.startNode(ctx, node, entry) })
	}
	work.Wait()
	if err := errors.Join(append(problems, s.write(n.cfg.Dir))...); err != nil {
		return nil, errors.Join(err, n.stopNodes(s, started))
	}
	return started, nil
}

// startTries limits the attempts to start a node whose port is taken between allocation and use.
const startTries = 3

// errPortTaken says that a node found its port taken.
var errPortTaken = errors.New("a port was taken in the moment of the start")

func (n *Network) startNode(ctx context.Context, node *Node, entry *nodeState) error {
	var err error
	for range startTries {
		if err = assignAddresses(node, entry, n.progressf); err != nil {
			return err
		}
		if err = n.startOnce(ctx, node.Name, entry); !errors.Is(err, errPortTaken) {
			break
		}
		n.progressf("%s: %s", node.Name, err)
	}
	return err
}

func (n *Network) startOnce(ctx context.Context, name string, entry *nodeState) error {
	dir := n.nodeDir(name)
	config := filepath.Join(dir, "node.yaml")
	if err := atomicfile.Replace(config, nodeConfig(name, entry), 0o600); err != nil {
		return err
	}
	before := fileSize(n.logFile(name))
	c, err := n.launcher.start(n.cfg.Command(config), dir, n.logFile(name))
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	entry.processID, entry.Since = c.processID, time.Now()
	if err := n.awaitHealthy(ctx, name, entry, c, before); err != nil {
		select {
		case <-c.done:
		default:
			err = errors.Join(err, terminateAll([]processID{c.processID}, time.Second))
		}
		entry.processID, entry.Since = processID{}, time.Time{}
		return err
	}
	n.progressf("%s: serves at https://%s (pid %d)", name, entry.API, entry.PID)
	n.watchChild(name, c)
	return nil
}

// nodeConfig is the configuration file of a node.
func nodeConfig(name string, entry *nodeState) []byte {
	name, _, _ = strings.Cut(name, ".") // of a member's process
	config := fmt.Appendf(nil, "# Written by `banyan topology`; it is written anew at each start.\nname: %q\ndata: .\nlisteners:\n  links: %q\n  api: %q\n", name, entry.Links, entry.API)
	if entry.HTTP != "" {
		config = fmt.Appendf(config, "  http: %q\n", entry.HTTP)
	}
	return config
}

// awaitHealthy waits until a newly started node passes its health check.
func (n *Network) awaitHealthy(ctx context.Context, name string, entry *nodeState, c *childProcess, logged int64) error {
	client, err := n.anonymousClient(name, entry)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, n.cfg.HealthyWithin)
	defer cancel()
	last := errors.New("it was not asked")
	for {
		select {
		case <-c.done:
			tail := logTail(n.logFile(name), logged)
			if strings.Contains(tail, "address already in use") {
				return fmt.Errorf("%s: %w", name, errPortTaken)
			}
			return &model.Error{Kind: model.KindUnavailable, Detail: fmt.Sprintf("%s: ended as it started (%s): %s", name, exitText(c), tail), Remedy: "see " + n.logFile(name)}
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				return ctx.Err()
			}
			return &model.Error{
				Kind: model.KindTimeout, Detail: fmt.Sprintf("%s: does not serve within %s: %s", name, n.cfg.HealthyWithin, last), Remedy: "see " + n.logFile(name),
			}
		default:
		}
		if err := client.healthy(ctx); err == nil {
			return nil
		} else if ctx.Err() == nil {
			last = err
		}
		sleep(ctx, 2*exitPollInterval)
	}
}

func fileSize(name string) int64 {
	info, err := os.Stat(name)
	if err != nil {
		return 0
	}
	return info.Size()
}

// logTail returns the end of a log file, from the offset since at the earliest.
func logTail(name string, since int64) string {
	raw, err := os.ReadFile(name)
	if err != nil {
		return err.Error()
	}
	const maxBytes = 2000
	raw = raw[min(max(since, int64(len(raw)-maxBytes)), int64(len(raw))):]
	return strings.TrimSpace(string(raw))
}

// configure applies the topology to the running nodes and waits until all links are up.
func (n *Network) configure(ctx context.Context, s *state) error {
	c, closeAll, err := n.configurer(ctx, s, n.topology.Names())
	if err != nil {
		return err
	}
	defer closeAll()
	err = c.run(ctx)
	for name, entry := range c.nodes {
		s.Nodes[name].Contexts = nil
		for path := range entry.created {
			s.Nodes[name].Contexts = append(s.Nodes[name].Contexts, path)
		}
		slices.Sort(s.Nodes[name].Contexts)
	}
	if err = errors.Join(err, s.write(n.cfg.Dir)); err != nil {
		return err
	}
	if len(n.topology.Links) > 0 {
		n.progressf("waiting for %d links", len(n.topology.Links))
	}
	return c.awaitLinks(ctx, n.cfg.LinkedWithin)
}

// configurer returns a configurer that is logged in at the named nodes.
func (n *Network) configurer(ctx context.Context, s *state, names []string) (*configurer, func(), error) {
	c := &configurer{topology: n.topology, nodes: map[string]*configTarget{}, password: n.password, progressf: n.progressf}
	closeAll := func() {
		for _, entry := range c.nodes {
			entry.client.Close()
		}
	}
	for _, name := range names {
		client, err := n.client(ctx, name, s.Nodes[name], server.AdminName)
		if err != nil {
			closeAll()
			return nil, nil, err
		}
		entry := &configTarget{client: client, links: s.Nodes[name].linkAddresses(), created: map[string]bool{}}
		for _, path := range s.Nodes[name].Contexts {
			entry.created[path] = true
		}
		c.nodes[name] = entry
	}
	return c, closeAll, nil
}

// password returns a user's stored password. If there is none, it generates and stores one first.
func (n *Network) password(node, user string) (string, bool, error) {
	stored, err := os.ReadFile(n.passwordFile(node, user))
	if err == nil {
		return strings.TrimSpace(string(stored)), false, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return "", false, err
	}
	generated := rand.Text()
	return generated, true, atomicfile.Replace(n.passwordFile(node, user), []byte(generated+"\n"), 0o600)
}

// updatePeerAddresses gives dialling nodes the current addresses of peers that were started. A stopped
// node gets them when it starts.
func (n *Network) updatePeerAddresses(ctx context.Context, s *state, started []string) error {
	for i := range n.topology.Links {
		l := &n.topology.Links[i]
		if !slices.Contains(started, l.Dialer()) && !slices.Contains(started, l.Listener()) || !s.Nodes[l.Dialer()].anyAlive() {
			continue
		}
		c, closeAll, err := n.configurer(ctx, s, []string{l.Dialer()})
		if err != nil {
			return err
		}
		c.nodes[l.Listener()] = &configTarget{client: c.nodes[l.Dialer()].client, links: s.Nodes[l.Listener()].linkAddresses()}
		err = c.updatePeerAddress(ctx, l)
		closeAll()
		if err != nil && model.KindOf(err) != model.KindNotFound { // a link that somebody removed
			return err
		}
	}
	return nil
}

// httpMoved reports whether a node must restart to get the plain-HTTP listener that the file asks for.
func httpMoved(wanted, has string) bool {
	if wanted == AutoPort {
		return has == ""
	}
	return wanted != has
}
