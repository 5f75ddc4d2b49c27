package mqtt

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

const patience = time.Minute

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func simulate(t *testing.T, source string) *topologies.Simulation {
	t.Helper()
	return simulateIn(t, t.TempDir(), source)
}

func simulateIn(t *testing.T, dir, source string) *topologies.Simulation {
	t.Helper()
	drivers, err := server.CheckingDrivers()
	check(t, err)
	topology, err := topologies.Check("test.yaml", []byte(source), drivers)
	check(t, err)
	s, err := topologies.Start(context.Background(), topology, topologies.Options{Dir: dir})
	check(t, err)
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// site is a node with a broker at /devices/broker, as its administrator uses it.
type site struct {
	*topologies.Client
	t         *testing.T
	network   *topologies.Simulation
	addresses map[string]string // HOST:PORT by scheme
	lastToken string            // the path of the token that was made last
}

func single(t *testing.T, settings ...string) *site {
	t.Helper()
	t.Parallel()
	s := at(t, simulate(t, "network: one\nnodes: {plant: {}}"), "plant")
	s.addBroker(settings...)
	return s
}

func at(t *testing.T, network *topologies.Simulation, node string) *site {
	t.Helper()
	c, err := network.Client(t.Context(), node, "admin")
	check(t, err)
	t.Cleanup(c.Close)
	return &site{Client: c, t: t, network: network}
}

func texts(settings []string) map[string]string {
	all := map[string]string{}
	for _, s := range settings {
		name, value, _ := strings.Cut(s, "=")
		all[name] = value
	}
	return all
}

func (s *site) create(path, kind string, settings ...string) {
	s.t.Helper()
	_, err := s.Tree.Create(s.t.Context(), &apiv1.CreateRequest{Path: path, Kind: kind, Texts: texts(settings)})
	check(s.t, err)
}

func (s *site) set(address, text string) error {
	_, err := s.Tree.Set(s.t.Context(), &apiv1.SetRequest{Address: address, Text: text})
	return err
}

func (s *site) addBroker(settings ...string) {
	s.t.Helper()
	s.create("/devices/broker", "mqtt-broker", append([]string{"listen=127.0.0.1:0", "poll_interval=50ms"}, settings...)...)
	s.findBroker()
}

func (s *site) findBroker() {
	s.t.Helper()
	s.addresses = map[string]string{}
	for address := range strings.SplitSeq(s.await("/devices/broker:addresses", "mqtt://", "good"), ", ") {
		u, err := url.Parse(address)
		check(s.t, err)
		s.addresses[u.Scheme] = u.Host
	}
}

// await waits until a value contains a text and has a quality, if one is given, and returns the value.
func (s *site) await(address, text, quality string) (value string) {
	s.t.Helper()
	waittest.Eventually(s.t, func() error {
		r, err := s.Tree.Get(s.t.Context(), &apiv1.GetRequest{Address: address})
		if value = fmt.Sprint(r.GetValue().AsInterface()); err == nil && (!strings.Contains(value, text) || !strings.HasPrefix(r.GetQuality(), quality)) {
			return fmt.Errorf("%s is %s and %s, want %s and %s", address, value, r.GetQuality(), text, quality)
		}
		return err
	})
	return value
}

func table(rules []string) string {
	return "pattern,right\n" + strings.ReplaceAll(strings.Join(rules, "\n"), " ", ",")
}

// user makes a user with rules like "/devices/** view", and returns a token.
func (s *site) user(name string, rules ...string) string {
	s.t.Helper()
	s.create("/users/"+name, "user", "rules="+table(rules))
	return s.token(name)
}

func (s *site) token(user string) string {
	s.t.Helper()
	answer, err := s.Tree.Call(s.t.Context(), &apiv1.CallRequest{Path: "/users/" + user, Function: "create_token", Texts: map[string]string{"name": "mqtt"}})
	check(s.t, err)
	s.lastToken = answer.GetResults()[2].GetValue().GetStringValue()
	return answer.GetResults()[0].GetValue().GetStringValue()
}

// mosquitto runs one of mosquitto's clients to its end, and returns what it printed.
func (s *site) mosquitto(program, scheme string, arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	host, port, _ := net.SplitHostPort(s.addresses[scheme])
	path := needs.Program(s.t, "mosquitto_"+program)
	out, err := exec.CommandContext(ctx, path, append([]string{"-h", host, "-p", port}, arguments...)...).CombinedOutput()
	return string(out), err
}

// client is an MQTT 5 client.
type client struct {
	*paho.Client
	t        *testing.T
	conn     net.Conn
	received chan *paho.Publish
	ended    chan *paho.Disconnect
}

var clientNumber atomic.Int64

func (s *site) dial(token string, change ...func(*paho.Connect)) (*client, *paho.Connack, error) {
	conn, err := net.Dial("tcp", s.addresses["mqtt"])
	check(s.t, err)
	return s.connectOver(conn, token, change...)
}

func (s *site) connectOver(conn net.Conn, token string, change ...func(*paho.Connect)) (*client, *paho.Connack, error) {
	s.t.Cleanup(func() { _ = conn.Close() })
	c := &client{t: s.t, conn: conn, received: make(chan *paho.Publish, 10_000), ended: make(chan *paho.Disconnect, 1)}
	c.Client = paho.NewClient(paho.ClientConfig{
		Conn: packets.NewThreadSafeConn(conn), PacketTimeout: patience, OnServerDisconnect: func(d *paho.Disconnect) { c.ended <- d },
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){func(p paho.PublishReceived) (bool, error) {
			c.received <- p.Packet
			return true, nil
		}},
	})
	request := &paho.Connect{
		ClientID: fmt.Sprint("test-", clientNumber.Add(1)), CleanStart: true, KeepAlive: 600, Password: []byte(token), PasswordFlag: token != "",
		Properties: &paho.ConnectProperties{RequestProblemInfo: true},
	}
	for _, apply := range change {
		apply(request)
	}
	ack, err := c.Connect(s.t.Context(), request)
	return c, ack, err
}

func (s *site) connect(token string, change ...func(*paho.Connect)) *client {
	s.t.Helper()
	c, _, err := s.dial(token, change...)
	check(s.t, err)
	return c
}

func withWill(topic, payload string) func(*paho.Connect) {
	return func(c *paho.Connect) { c.WillMessage = &paho.WillMessage{Topic: topic, Payload: []byte(payload)} }
}

func (c *client) trySubscribe(filter string) error {
	_, err := c.Subscribe(c.t.Context(), &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: filter, QoS: 1}}})
	return err
}

func (c *client) subscribe(filters ...string) *client {
	c.t.Helper()
	for _, filter := range filters {
		check(c.t, c.trySubscribe(filter))
	}
	return c
}

// refusal publishes at QoS 1, and returns the reason if that is refused.
func (c *client) refusal(topic, payload string) string {
	c.t.Helper()
	ack, err := c.Publish(c.t.Context(), &paho.Publish{Topic: topic, Payload: []byte(payload), QoS: 1})
	if ack != nil && ack.ReasonCode >= 0x80 {
		return fmt.Sprintf("%#x %s", ack.ReasonCode, ack.Properties.ReasonString)
	}
	check(c.t, err)
	return ""
}

func (c *client) publish(topic, payload string) {
	c.t.Helper()
	if reason := c.refusal(topic, payload); reason != "" {
		c.t.Fatalf("publish to %s: %s", topic, reason)
	}
}

func (c *client) next() *paho.Publish {
	c.t.Helper()
	select {
	case m := <-c.received:
		return m
	case <-time.After(patience):
		c.t.Fatal("no message came")
		return nil
	}
}

// expect requires the next message to be on a topic, and to contain some texts.
func (c *client) expect(topic string, parts ...string) *paho.Publish {
	c.t.Helper()
	m := c.next()
	contains(c.t, m.Topic+" "+string(m.Payload), append(parts, topic+" ")...)
	return m
}

// until skips messages up to one that contains a text.
func (c *client) until(part string) map[string]any {
	c.t.Helper()
	for {
		if m := c.next(); strings.Contains(string(m.Payload), part) {
			var document map[string]any
			check(c.t, json.Unmarshal(m.Payload, &document))
			return document
		}
	}
}

func (c *client) expectEnd(code byte, reason string) {
	c.t.Helper()
	select {
	case d := <-c.ended:
		if d.ReasonCode != code || !strings.Contains(d.Properties.ReasonString, reason) {
			c.t.Fatalf("disconnected with %#x %q, want %#x %q", d.ReasonCode, d.Properties.ReasonString, code, reason)
		}
	case <-time.After(patience):
		c.t.Fatal("the client was not disconnected")
	}
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Fatalf("%q is missing in %q", part, text)
		}
	}
}
