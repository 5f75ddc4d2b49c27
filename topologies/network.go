package topologies

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/sys/atomicfile"
	"banyan/internal/text/yamlfile"
	"banyan/model"
	"banyan/server"
)

// Config configures a network that runs as processes.
type Config struct {
	// Dir is the network's directory.
	Dir string
	// Drivers are the device kinds that nodes support; nil for the built-in ones.
	Drivers []devices.Driver
	// Command returns the command line that runs a node. The default is this program with `serve
	// --config FILE`.
	Command func(configFile string) []string
	// Detach lets nodes outlive the program that started them. Otherwise they end with it, even if
	// it is killed.
	Detach bool
	// Progress, if set, receives progress messages. It is called by one goroutine at a time.
	Progress func(line string)
	// HealthyWithin is the timeout for a node to become healthy, default 30 s. LinkedWithin is the
	// timeout for all links to come up, default 60 s.
	HealthyWithin, LinkedWithin time.Duration
	// StopWithin is the timeout for a stop, default 10 s. Processes that still run one second
	// before it ends are killed.
	StopWithin time.Duration
	// LockWithin is how long to wait for another program that is changing the network, default 5 s.
	LockWithin time.Duration
}

func (c *Config) validate() error {
	if c.Dir == "" {
		return &model.Error{Kind: model.KindInvalid, Detail: "a network needs a directory", Remedy: "give one with --dir"}
	}
	var err error
	if c.Dir, err = filepath.Abs(c.Dir); err != nil {
		return err
	}
	if c.Drivers == nil {
		if c.Drivers, err = server.CheckingDrivers(); err != nil {
			return err
		}
	}
	if c.Command == nil {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		c.Command = func(configFile string) []string { return []string{self, "serve", "--config", configFile} }
	}
	if c.Progress == nil {
		c.Progress = func(string) {}
	}
	for _, d := range []struct {
		to       *time.Duration
		standard time.Duration
	}{{&c.HealthyWithin, 30 * time.Second}, {&c.LinkedWithin, time.Minute}, {&c.StopWithin, 10 * time.Second}, {&c.LockWithin, 5 * time.Second}} {
		if *d.to <= 0 {
			*d.to = d.standard
		}
	}
	return nil
}

// Network is a set of node processes with their state in one directory. Several programs may open
// the same network, because each operation reads the state from the directory.
type Network struct {
	cfg      Config
	topology *Topology
	launcher *launcher

	mu       sync.Mutex // guards children, and is held during calls of Progress
	children map[string]*childProcess
}

// Open opens the existing network in cfg.Dir. The caller must call Close.
func Open(cfg Config) (*Network, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if _, err := readState(cfg.Dir); err != nil {
		return nil, err
	}
	topology, err := ReadFile(filepath.Join(cfg.Dir, topologyFile), cfg.Drivers)
	if err != nil {
		return nil, err
	}
	return newNetwork(cfg, topology), nil
}

func newNetwork(cfg Config, topology *Topology) *Network {
	return &Network{cfg: cfg, topology: topology, launcher: newLauncher(cfg.Detach), children: map[string]*childProcess{}}
}

// Close releases the network. It kills the nodes that this program started, unless they are
// detached. Call Stop first for a graceful shutdown.
func (n *Network) Close() { n.launcher.close() }

// Dir is the network's directory.
func (n *Network) Dir() string { return n.cfg.Dir }

// Topology returns the network's parsed file.
func (n *Network) Topology() *Topology { return n.topology }

func (n *Network) progressf(format string, args ...any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cfg.Progress(fmt.Sprintf(format, args...))
}

func (n *Network) nodeDir(name string) string { return filepath.Join(n.cfg.Dir, nodesDir, name) }

// withState runs f under the directory lock. It saves f's changes to the state even if f fails.
func (n *Network) withState(f func(s *state) error) error {
	unlock, err := lock(n.cfg.Dir, n.cfg.LockWithin)
	if err != nil {
		return err
	}
	defer unlock()
	s, err := readState(n.cfg.Dir)
	if err != nil {
		return err
	}
	err = f(s)
	if _, statErr := os.Stat(filepath.Join(n.cfg.Dir, stateFile)); errors.Is(statErr, fs.ErrNotExist) {
		return err // f has removed the network
	}
	return errors.Join(err, s.write(n.cfg.Dir))
}

// selectNodes validates node names. An empty list selects all nodes.
func (n *Network) selectNodes(names []string) ([]string, error) {
	if len(names) == 0 {
		return n.topology.Names(), nil
	}
	for _, name := range names {
		if _, known := n.topology.Node(name); !known {
			return nil, &model.Error{Kind: model.KindNotFound, Detail: "the network has no node " + name, Remedy: yamlfile.DidYouMean(name, n.topology.Names())}
		}
	}
	return names, nil
}

// Start starts the named nodes, or all, and waits until they are healthy. It skips running nodes.
func (n *Network) Start(ctx context.Context, names ...string) error {
	names, err := n.selectNodes(names)
	if err != nil {
		return err
	}
	return n.withState(func(s *state) error {
		started, err := n.startNodes(ctx, s, names)
		if err != nil {
			return err
		}
		return n.updatePeerAddresses(ctx, s, started)
	})
}

// Stop stops the named nodes, or all, within StopWithin. It kills them if necessary.
func (n *Network) Stop(_ context.Context, names ...string) error {
	names, err := n.selectNodes(names)
	if err != nil {
		return err
	}
	return n.withState(func(s *state) error { return n.stopNodes(s, names) })
}

// Restart stops and starts the named nodes, or all.
func (n *Network) Restart(ctx context.Context, names ...string) error {
	if err := n.Stop(ctx, names...); err != nil {
		return err
	}
	return n.Start(ctx, names...)
}

func (n *Network) stopNodes(s *state, names []string) error {
	var running []processID
	processes := map[string]*nodeState{}
	for _, name := range names {
		for i, entry := range s.Nodes[name].processes() {
			processes[processName(name, i)] = entry
		}
	}
	names = slices.Sorted(maps.Keys(processes))
	for _, name := range names {
		if entry := processes[name]; entry.alive() {
			running = append(running, entry.processID)
			n.progressf("%s: stopping (pid %d)", name, entry.PID)
		}
	}
	n.mu.Lock()
	for _, name := range names {
		delete(n.children, name) // do not report an expected exit
	}
	n.mu.Unlock()
	const killTime = time.Second
	err := terminateAll(running, max(n.cfg.StopWithin-killTime, killTime))
	for _, name := range names {
		if entry := processes[name]; !entry.alive() {
			entry.processID, entry.Since = processID{}, time.Time{}
		}
	}
	return err
}

// Down stops all nodes. Unless keep is set, it removes the files created for the network, and no
// others.
func (n *Network) Down(_ context.Context, keep bool) error {
	return n.withState(func(s *state) error {
		if err := n.stopNodes(s, s.names()); err != nil {
			return err
		}
		if keep {
			return nil
		}
		return n.remove(s)
	})
}

// remove deletes the network's files. Other files stay, with the directories that hold them.
func (n *Network) remove(s *state) error {
	dir := n.cfg.Dir
	var problems []error
	for _, name := range s.names() {
		problems = append(problems, n.removeNode(name))
	}
	for _, name := range []string{topologyFile, stateFile} {
		if err := os.Remove(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			problems = append(problems, err)
		}
	}
	empty := []string{filepath.Join(dir, nodesDir), filepath.Join(dir, secretsDir)}
	if s.Made {
		empty = append(empty, dir)
	}
	for _, name := range empty {
		_ = os.Remove(name) // fails if it holds other files, which must stay
	}
	return errors.Join(problems...)
}

// removeNode removes a node's directory and secrets.
func (n *Network) removeNode(name string) error {
	var err error
	for i := range maxMembers {
		err = errors.Join(err, os.RemoveAll(n.nodeDir(processName(name, i))))
	}
	secrets := filepath.Join(n.cfg.Dir, secretsDir)
	files, _ := os.ReadDir(secrets)
	for _, file := range files {
		if file.Name() == name || strings.HasPrefix(file.Name(), name+".") {
			err = errors.Join(err, os.Remove(filepath.Join(secrets, file.Name())))
		}
	}
	return err
}

// passwordFile returns the path of a user's password file.
func (n *Network) passwordFile(node, user string) string {
	if user == server.AdminName {
		return filepath.Join(n.cfg.Dir, secretsDir, node)
	}
	return filepath.Join(n.cfg.Dir, secretsDir, node+"."+user)
}

// Client logs in at a node as a user whose password the network stores. The caller must close the
// client.
func (n *Network) Client(ctx context.Context, node, user string) (*Client, error) {
	s, err := readState(n.cfg.Dir)
	if err != nil {
		return nil, err
	}
	entry := s.Nodes[node]
	if entry == nil {
		return nil, &model.Error{Kind: model.KindNotFound, Detail: "the network has no node " + node, Remedy: yamlfile.DidYouMean(node, s.names())}
	}
	return n.client(ctx, node, entry, user)
}

// Listening returns a node's listener addresses, whether fixed or allocated.
func (n *Network) Listening(node string) (Listeners, error) {
	s, err := readState(n.cfg.Dir)
	if err != nil {
		return Listeners{}, err
	}
	entry := s.Nodes[node]
	if entry == nil {
		return Listeners{}, &model.Error{Kind: model.KindNotFound, Detail: "the network has no node " + node, Remedy: yamlfile.DidYouMean(node, s.names())}
	}
	return Listeners{Links: entry.Links, API: entry.API, HTTP: entry.HTTP}, nil
}

// client logs in, or reuses the stored session if it is still valid.
func (n *Network) client(ctx context.Context, node string, entry *nodeState, user string) (*Client, error) {
	c, err := n.anonymousClient(node, entry)
	if err != nil {
		return nil, err
	}
	session := filepath.Join(n.cfg.Dir, secretsDir, node+"."+user+".session")
	if stored, err := os.ReadFile(session); err == nil && c.resume(ctx, strings.TrimSpace(string(stored))) {
		return c, nil
	}
	password, err := os.ReadFile(n.passwordFile(node, user))
	if err != nil {
		return nil, &model.Error{Kind: model.KindUnauthenticated, Detail: "the network keeps no password of " + user + " at " + node, Err: err}
	}
	token, err := c.login(ctx, user, strings.TrimSpace(string(password)))
	if err == nil {
		err = atomicfile.Replace(session, []byte(token+"\n"), 0o600)
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("%s: %w", node, err)
	}
	return c, nil
}

// anonymousClient returns an unauthenticated client.
func (n *Network) anonymousClient(node string, entry *nodeState) (*Client, error) {
	ca, err := os.ReadFile(filepath.Join(n.nodeDir(node), "ca.pem"))
	if err != nil {
		return nil, err
	}
	return newClient(node, entry.API, ca, entry.dialAPI)
}

// watchChild watches a child process, and reports its exit unless this program stopped it.
func (n *Network) watchChild(name string, c *childProcess) {
	n.mu.Lock()
	n.children[name] = c
	n.mu.Unlock()
	go func() {
		<-c.done
		n.mu.Lock()
		expected := n.children[name] != c
		n.mu.Unlock()
		switch {
		case expected:
		case c.err == nil: // somebody else stopped it
			n.progressf("%s: has stopped", name)
		default:
			n.progressf("%s: has ended (%s); %s says why, and `banyan topology start %s --dir %s` starts it again", name, c.err, n.logFile(name), name, n.cfg.Dir)
		}
	}()
}

func exitText(c *childProcess) string {
	if c.err != nil {
		return c.err.Error()
	}
	return "exit status 0"
}

func (n *Network) logFile(name string) string { return filepath.Join(n.nodeDir(name), "node.log") }

// undeclaredNodes lists nodes that are in the directory but no longer in the file.
func (n *Network) undeclaredNodes(s *state) []string {
	return slices.DeleteFunc(s.names(), func(name string) bool {
		_, known := n.topology.Node(name)
		return known
	})
}
