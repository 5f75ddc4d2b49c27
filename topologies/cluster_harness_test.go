package topologies

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/host"
	"banyan/failover"
	"banyan/internal/sys/atomicfile"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server"
)

// serveMember runs a node or a member with two kinds of injected faults. Connections that it makes
// to the addresses in its file `cut` carry nothing, and it dies at a step if it can delete the file
// of that name in the network's folder `crash`. If the network has a file `short-log`, members compact
// their logs all the time. A member with a file `old` plays an older version.
func serveMember(config string) error {
	file, err := server.LoadFile(config)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var cut atomic.Pointer[[]string]
	cut.Store(new([]string))
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			raw, _ := os.ReadFile(filepath.Join(file.Data, "cut"))
			cut.Store(new(strings.Fields(string(raw))))
		}
	}()
	cfg := server.Config{
		File: file, Logger: server.NewLogger(file.Log, file.Name), Version: "new",
		Listen: func(address string) (net.Listener, error) {
			index := 0
			if _, number, further := strings.Cut(filepath.Base(file.Data), ".m"); further {
				index = int(number[0] - '1')
			}
			return net.Listen("tcp", strings.Replace(address, everyMachine+":", machineOf(index)+":", 1))
		},
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
			if err != nil {
				return nil, err
			}
			return &partitioned{Conn: conn, isCut: func() bool { return slices.Contains(*cut.Load(), address) }}, nil
		},
		Reached: func(step string) {
			if os.Remove(filepath.Join(file.Data, "..", "..", "crash", step)) == nil {
				_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
				select {}
			}
		},
	}
	if fileSize(filepath.Join(file.Data, "..", "..", "short-log")) > 0 {
		cfg.LogTail = 50
	}
	if fileSize(filepath.Join(file.Data, "old")) > 0 {
		cfg.Version, cfg.Drivers = "old", []devices.Driver{oldHost{}}
	}
	s, err := server.NewServer(cfg)
	if err != nil {
		return err
	}
	return s.Run(ctx)
}

// everyMachine stands for 0.0.0.0: each member listens at a loopback address of its own instead, as
// if it had its own machine.
const everyMachine = "127.0.88.100"

func machineOf(index int) string { return fmt.Sprint("127.0.88.", index+1) }

// oldHost is the host driver before it had the setting member.
type oldHost struct{ host.Driver }

func (d oldHost) Schema() *model.Schema {
	schema := *d.Driver.Schema()
	schema.Settings = slices.DeleteFunc(slices.Clone(schema.Settings), func(s model.Setting) bool { return s.Name == devices.SettingMember })
	return &schema
}

// partitioned swallows what is written during a cut, and is reset when it is used afterwards.
type partitioned struct {
	net.Conn
	isCut  func() bool
	broken atomic.Bool
}

func (c *partitioned) Write(p []byte) (int, error) {
	if c.isCut() {
		c.broken.Store(true)
		return len(p), nil
	}
	if c.broken.Load() {
		return 0, syscall.ECONNRESET
	}
	return c.Conn.Write(p)
}

// trialSize is the size of a trial, which the environment may change.
func trialSize(t *testing.T, name string, standard int) int {
	if os.Getenv(name) == "" {
		return standard
	}
	size, err := strconv.Atoi(os.Getenv(name))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return size
}

// clusterTrial is a network with clusters. One goroutine injects its faults.
type clusterTrial struct {
	*testing.T
	n      *Network
	state  *state
	tokens map[string]string // of one session at each node, which is never renewed
	roots  map[string][]byte

	patience   time.Duration // of until
	mayDiverge bool          // otherwise a member that takes itself for different or damaged fails the test
}

func upClusters(t *testing.T, source string) *clusterTrial {
	cfg, file := project(t, source)
	cfg.Command, cfg.HealthyWithin, cfg.LinkedWithin, cfg.StopWithin = command("member"), 2*time.Minute, 2*time.Minute, 20*time.Second
	c := &clusterTrial{T: t, n: up(t, cfg, file), tokens: map[string]string{}, roots: map[string][]byte{}, patience: 2 * time.Minute}
	c.n.mu.Lock()
	clear(c.n.children) // their deaths are not to be logged, least of all after the test
	c.n.mu.Unlock()
	var err error
	c.state, err = readState(c.n.Dir())
	c.must(err)
	for name := range c.state.Nodes {
		c.roots[name], err = os.ReadFile(filepath.Join(c.n.nodeDir(name), "ca.pem"))
		c.must(err)
		c.tokens[name] = c.login(name)
	}
	t.Cleanup(func() {
		for name, at := range c.state.Nodes {
			for i := range at.processes() {
				c.kill(name, i)
				log, _ := os.ReadFile(c.logFile(name, i))
				if text := string(log); !c.mayDiverge && (strings.Contains(text, "differs from the cluster") || strings.Contains(text, "member is damaged")) {
					t.Errorf("%s took itself for different or damaged", processName(name, i))
				}
				if t.Failed() {
					t.Logf("%s:\n%s", processName(name, i), logTail(c.logFile(name, i), 0))
				}
			}
		}
	})
	return c
}

// logFile is the log of a process. Revived ones write outside of their directories, which may be
// deleted or on a simulated disk.
func (c *clusterTrial) logFile(node string, index int) string {
	if name := filepath.Join(c.n.Dir(), processName(node, index)+".log"); fileSize(name) > 0 {
		return name
	}
	return c.n.logFile(processName(node, index))
}

func (c *clusterTrial) dir(node string, index int) string {
	return c.n.nodeDir(processName(node, index))
}

// shortenLogs makes members that start from now on need a snapshot after a short absence.
func (c *clusterTrial) shortenLogs() { write(c.T, filepath.Join(c.n.Dir(), "short-log"), "yes") }

func (c *clusterTrial) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c *clusterTrial) until(what string, try func() error) {
	c.Helper()
	waittest.Within(c.T, c.patience, waittest.Described(what, try))
}

// clientAt connects through one member, or through the first that listens if index is negative.
func (c *clusterTrial) clientAt(node string, index int) *Client {
	at := c.state.Nodes[node]
	dial := at.dialAPI
	if index >= 0 {
		dial = (&nodeState{API: at.processes()[index].API}).dialAPI
	}
	client, _ := newClient(node, at.API, c.roots[node], dial) // Up has used the same root
	client.token.Store(new(c.tokens[node]))
	return client
}

// at repeats a request to a node until it succeeds. A lost session is an error at once.
func (c *clusterTrial) at(node, what string, try func(*Client) error) {
	c.Helper()
	client := c.clientAt(node, -1)
	defer client.Close()
	c.until(what, func() error {
		err := try(client)
		if model.KindOf(err) == model.KindUnauthenticated {
			c.Fatalf("%s: the session is lost: %v", what, err)
		}
		return err
	})
}

func (c *clusterTrial) login(node string) (token string) {
	password, err := os.ReadFile(c.n.passwordFile(node, server.AdminName))
	c.must(err)
	c.at(node, "logging in", func(client *Client) (err error) {
		token, err = client.login(c.Context(), server.AdminName, strings.TrimSpace(string(password)))
		return err
	})
	return token
}

func (c *clusterTrial) signal(node string, index int, signal syscall.Signal) {
	if process, there := c.state.Nodes[node].processes()[index].handle(); there {
		_ = errors.Join(process.Signal(signal), process.Release()) // it may have just ended
	}
}

func (c *clusterTrial) kill(node string, indexes ...int) {
	for _, i := range indexes {
		c.signal(node, i, syscall.SIGKILL)
	}
	for _, i := range indexes {
		p := c.state.Nodes[node].processes()[i]
		p.awaitExit(time.Minute)
		c.keepPorts(p.API, p.Links, p.Cluster)
	}
}

// keepPorts stops Linux from giving the ports of a killed member to another test before it is
// revived. It binds sockets that do not listen, as porttest.Reserve does.
func (c *clusterTrial) keepPorts(addresses ...string) {
	for _, address := range addresses {
		at, err := netip.ParseAddrPort(address)
		if err != nil || !at.Addr().Is4() {
			continue
		}
		fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
		if err == nil {
			c.Cleanup(func() { _ = syscall.Close(fd) })
			err = syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
		}
		for end := time.Now().Add(portReleaseTime); err == nil; time.Sleep(portReleaseTime / 500) {
			err = syscall.Bind(fd, &syscall.SockaddrInet4{Addr: at.Addr().As4(), Port: int(at.Port())})
			if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(end) {
				break
			}
			err = nil
		}
		if err != nil {
			c.Logf("%s is not reserved: %v", address, err)
		}
	}
}

// revive starts the members of a node that are not running, and does not wait for them.
func (c *clusterTrial) revive(node string) {
	for i, p := range c.state.Nodes[node].processes() {
		name := processName(node, i)
		if config := filepath.Join(c.n.nodeDir(name), "node.yaml"); !p.alive() && fileSize(config) > 0 {
			child, err := c.n.launcher.start(c.n.cfg.Command(config), c.n.Dir(), filepath.Join(c.n.Dir(), name+".log"))
			c.must(err)
			p.processID = child.processID
		}
	}
}

// whole revives members until all vote and have caught up, and returns the leader's index.
func (c *clusterTrial) whole(node string) (leader int) {
	c.Helper()
	c.until("all voters", func() error {
		c.revive(node)
		members, err := failover.Survey(c.Context(), c.n.nodeDir(node))
		leaders := 0
		for _, m := range members {
			if m.Role == failover.RoleLeader {
				leaders, leader = leaders+1, int(m.Name[1]-'1')
			}
			if !m.Voter || !m.Works() || m.Behind > 100 {
				return fmt.Errorf("%+v", members)
			}
		}
		if leaders != 1 || len(members) != len(c.state.Nodes[node].processes()) {
			return fmt.Errorf("%+v, %w", members, err)
		}
		return nil
	})
	return leader
}

// transfer makes a member the leader.
func (c *clusterTrial) transfer(node string, index int) {
	c.Helper()
	c.at(node, memberName(index)+" leads", func(client *Client) error {
		if c.whole(node) == index {
			return nil
		}
		_, err := client.call(c.Context(), systemPath, "cluster_transfer", map[string]string{"member": memberName(index)})
		return errors.Join(err, errors.New("not yet"))
	})
}

// cut stops what one member sends to others; to none heals it.
func (c *clusterTrial) cut(node string, from int, to ...int) {
	var addresses []string
	for _, i := range to {
		addresses = append(addresses, c.state.Nodes[node].processes()[i].Cluster)
	}
	c.must(atomicfile.Replace(filepath.Join(c.n.nodeDir(processName(node, from)), "cut"), []byte(strings.Join(addresses, " ")), 0o600))
}

var systemPath = model.MustPath("/system")

// remove removes a member and deletes its directory.
func (c *clusterTrial) remove(node string, index int) {
	c.at(node, "removing", func(client *Client) error {
		c.revive(node)
		_, err := client.call(c.Context(), systemPath, "cluster_remove", map[string]string{"member": memberName(index)})
		if model.KindOf(err) == model.KindNotFound {
			return nil
		}
		return errors.Join(err, errors.New("not yet"))
	})
	c.kill(node, index)
	c.must(os.RemoveAll(c.n.nodeDir(processName(node, index))))
}

// replace removes a member and lets an empty one join in its place.
func (c *clusterTrial) replace(node string, index int) {
	m, name := c.state.Nodes[node].processes()[index], processName(node, index)
	c.until("joining", func() error {
		c.remove(node, index) // also one whose welcome was lost in a crash
		var invited map[string]string
		c.at(node, "inviting", func(client *Client) (err error) {
			invited, err = client.call(c.Context(), systemPath, "cluster_invite", nil)
			return err
		})
		ctx, cancel := context.WithTimeout(c.Context(), 2*time.Second)
		defer cancel()
		_, err := server.JoinCluster(ctx, server.JoinConfig{
			Dir: c.n.nodeDir(name), Token: invited["token"], Member: memberName(index), Address: m.Cluster, Listeners: server.Listeners{API: m.API, Links: m.Links},
		})
		return err
	})
	c.must(atomicfile.Replace(filepath.Join(c.n.nodeDir(name), "node.yaml"), nodeConfig(name, m), 0o600))
}
