package topologies

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// reads waits until the text of a setting or variable is as wanted.
func (c *clusterTrial) reads(node, address string, wanted func(text string) bool) {
	c.Helper()
	c.until(address+" at "+node, func() error {
		if text := valueOf(c.get(node, address)).Text(); !wanted(text) {
			return fmt.Errorf("it is %q", text)
		}
		return nil
	})
}

func containing(part string) func(string) bool {
	return func(text string) bool { return strings.Contains(text, part) }
}

func (c *clusterTrial) create(node, path, kind string, settings map[string]model.Value) {
	c.Helper()
	c.at(node, "creating "+path, func(client *Client) error {
		if err := client.create(c.Context(), model.MustPath(path), kind, "", settings); model.KindOf(err) != model.KindExists {
			return err
		}
		return nil
	})
}

func TestHeavyClusterOfFiveSurvivesTwoFailures(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, strings.Replace(threeMembers, "members: 3", "members: 5", 1))
	done := c.keepWriting("hq", 10, 30*time.Millisecond)
	for range 2 {
		leader := c.whole("hq")
		c.kill("hq", leader, (leader+1)%5)
		c.goesOn(done, 100)
	}
	c.hasAll("hq", done)
	for i, p := range c.state.Nodes["hq"].processes() {
		if p.alive() {
			c.kill("hq", i)
			break
		}
	}
	client := c.clientAt("hq", -1)
	defer client.Close()
	if err := client.create(t.Context(), model.MustPath("/minority"), "folder", "", nil); err == nil {
		t.Error("two of five members confirmed a write")
	}
}

// sendsSyslog sends messages to an address until one is an event with the sender's address.
func (c *clusterTrial) sendsSyslog(address, text string) {
	c.Helper()
	const sender = "127.0.88.99"
	c.at("hq", "a message through "+address, func(client *Client) error {
		conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(sender)}}).Dial("tcp", address)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(conn, "<13>1 - - - - - - %s\n", text)
		if err := errors.Join(err, conn.Close()); err != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
		page, err := callAPI(c.Context(), client, client.Events.Read, &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Source: sender}, Limit: 1000})
		if !slices.ContainsFunc(page.GetEvents(), func(e *apiv1.Event) bool { return e.GetMessage() == text }) {
			return errors.Join(err, fmt.Errorf("it is not among %d events", len(page.GetEvents())))
		}
		return nil
	})
}

func TestHeavyClusterRunsLocalDevices(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: local\nnodes:\n  hq: {members: 3, devices: {/devices/machine: {kind: host, poll_interval: 1s, member: m2}}}\n")
	drawn, err := allocateAddresses(2)
	c.must(err)
	_, port, _ := net.SplitHostPort(drawn[0])
	at := func(host string) string { return net.JoinHostPort(host, port) }
	c.create("hq", "/devices/syslog", "syslog", map[string]model.Value{"tcp": model.String(at(everyMachine))})
	// The members compete for this port, as they do for any in a topology.
	c.create("hq", "/devices/shared", "syslog", map[string]model.Value{"tcp": model.String(drawn[1])})
	for _, leader := range []int{0, 1} {
		c.transfer("hq", leader)
		for i := range 3 {
			c.sendsSyslog(at(machineOf(i)), fmt.Sprint("through ", i, " to ", leader))
		}
		c.sendsSyslog(drawn[1], fmt.Sprint("shared at ", leader))
		c.until("the pinned device", func() error {
			c.transfer("hq", leader)
			if state := valueOf(c.get("hq", "/devices/machine:state")).Text(); state != []string{"disabled", "ok"}[leader] {
				return fmt.Errorf("it is %s while member %d leads", state, leader)
			}
			return nil
		})
	}
	c.kill("hq", 1)
	for _, i := range []int{0, 2} {
		c.sendsSyslog(at(machineOf(i)), fmt.Sprint("through ", i, " after the kill"))
	}
	c.at("hq", "removing the device", func(client *Client) error { return client.remove(t.Context(), model.MustPath("/devices/syslog")) })
	for _, i := range []int{0, 2} {
		c.until("the port closes", func() error {
			conn, err := net.Dial("tcp", at(machineOf(i)))
			if err != nil {
				return nil
			}
			return errors.Join(conn.Close(), fmt.Errorf("member %d listens", i))
		})
	}
}

func TestHeavyClusterTellsPeersItsMembers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: moves
nodes:
  top: {}
  hq: {members: 3}
  berlin: {devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
links:
  - {provider: hq, consumer: top, dials: consumer, export: {paths: ["/**"], right: view}, mount: /hq}
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /berlin}
`)
	members, peers := c.state.Nodes["hq"].processes(), []string{"top", "berlin"}
	for _, peer := range peers {
		c.at(peer, "setting one address", func(client *Client) error {
			return client.set(t.Context(), model.MustPath("/links/hq"), "addresses", model.String(members[0].Links))
		})
	}
	c.polled("top", "/hq/berlin/devices/sim", time.Now())
	drawn, err := allocateAddresses(1)
	c.must(err)
	members[2].Links = drawn[0]
	c.replace("hq", 2)
	c.whole("hq")
	for _, peer := range peers {
		c.reads(peer, "/links/hq:peer_members", containing(drawn[0]))
		c.kill(peer, 0)
	}
	// The only address that the peers were given is now gone, and they must remember the others.
	c.kill("hq", 0)
	for _, peer := range peers {
		c.revive(peer)
		c.tokens[peer] = c.login(peer)
	}
	c.polled("top", "/hq/berlin/devices/sim", time.Now())
}

func TestHeavyClusterDeliversPendingNotifications(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var open atomic.Bool
	var refused, delivered atomic.Pointer[string] // the ID of the alert
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var n struct {
			Event  string
			Alerts []struct{ ID string }
		}
		switch err := json.NewDecoder(r.Body).Decode(&n); {
		case err != nil || n.Event != "raised" || len(n.Alerts) != 1:
		case open.Load():
			delivered.Store(&n.Alerts[0].ID)
		default:
			refused.Store(&n.Alerts[0].ID)
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer receiver.Close()
	c := upClusters(t, threeMembers)
	c.create("hq", "/channels/hook", "webhook", map[string]model.Value{"url": model.String(receiver.URL)})
	c.at("hq", "creating the route", func(client *Client) error {
		texts := map[string]string{"channel": "/channels/hook", "definitions": "/alerts/always"}
		_, err := callAPI(t.Context(), client, client.Tree.Create, &apiv1.CreateRequest{Path: "/routes/all", Kind: "route", Texts: texts})
		if model.KindOf(err) == model.KindExists {
			return nil
		}
		return err
	})
	c.create("hq", "/alerts/always", "alert", map[string]model.Value{"watch": model.String("/devices/sim:polls"), "when": model.String("value >= 0")})
	alert := c.alert("/alerts/always")
	arrives := func(what string, id *atomic.Pointer[string]) {
		c.until(what, func() error {
			if got := id.Load(); got == nil || *got != alert.ID {
				return errors.New("it has not come")
			}
			return nil
		})
	}
	arrives("the first attempt", &refused)
	c.kill("hq", c.whole("hq"))
	open.Store(true)
	arrives("the notification", &delivered)
}

func TestHeavyClusterIsUpgradedInAnyOrder(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: upgrade\nnodes:\n  hq: {members: 3}\n")
	run := func(version string, members ...int) {
		c.kill("hq", members...)
		for _, i := range members {
			if marker := filepath.Join(c.dir("hq", i), "old"); version == "old" {
				write(t, marker, "yes")
			} else {
				c.must(os.Remove(marker))
			}
		}
		c.whole("hq")
	}
	hasVersion := func(version string) {
		c.at("hq", "cluster version "+version, func(client *Client) error {
			if status, err := client.call(t.Context(), systemPath, "cluster_status", nil); status["version"] != version {
				return errors.Join(err, fmt.Errorf("it is %q", status["version"]))
			}
			return nil
		})
	}
	run("old", 0, 1, 2)
	hasVersion("old")
	c.create("hq", "/devices/machine", "host", nil)
	newer := map[string]func(*Client) error{
		"a new kind": func(client *Client) error {
			return client.create(t.Context(), model.MustPath("/devices/sim"), "simulator", "", nil)
		},
		"a new setting": func(client *Client) error {
			return client.set(t.Context(), model.MustPath("/devices/machine"), "member", model.String("m1"))
		},
	}
	for i := range 2 {
		run("new", i)
		for what, try := range newer {
			c.at("hq", what+" is refused", func(client *Client) error {
				c.transfer("hq", i)
				switch err := try(client); {
				case err == nil:
					t.Fatalf("%s was stored beside an old member", what)
				case !strings.Contains(err.Error(), "newer than the cluster version old"):
					return err
				}
				return nil
			})
		}
		c.transfer("hq", 2) // the old member can still take over
		hasVersion("old")
	}
	run("new", 2)
	hasVersion("new")
	c.create("hq", "/devices/sim", "simulator", nil)

	run("old", 2)
	c.at("hq", "a member that is too old stops instead of leading", func(client *Client) error {
		if strings.Contains(logTail(c.logFile("hq", 2), 0), "does not know the kind simulator") {
			return nil
		}
		_, err := client.call(t.Context(), systemPath, "cluster_transfer", map[string]string{"member": "m3"})
		return errors.Join(err, errors.New("not yet"))
	})
	c.polled("hq", "/devices/sim", time.Now())
}
