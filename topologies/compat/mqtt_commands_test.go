package compat

import (
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"banyan/internal/needs"
	"banyan/internal/porttest"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

// mqttCommand is a device that reports, and then gets one command.
type mqttCommand struct {
	filter  string   // to which the device subscribes
	reports []string // each is "TOPIC PAYLOAD"
	set     string   // "ADDRESS VALUE" below the broker's topics, for banyan set; or else
	publish string   // "TOPIC PAYLOAD", from a client that may only operate
}

const zigbeeDevices = `z/bridge/devices [{"friendly_name":"door","definition":{"exposes":[{"type":"lock"}]}},
{"friendly_name":"lamp","definition":{"exposes":[{"type":"light","features":[{"name":"state","property":"state","access":7}]}]}}]`

var mqttCommands = map[string]mqttCommand{
	"a pump":           {filter: "pump/set", reports: []string{`pump {"run":true}`}, set: "pump:run false"},
	"a UPS on battery": {filter: "ups/set", reports: []string{`ups {"online":false,"outlet":true}`}, set: "ups:outlet false"},
	"a stopped line":   {filter: "line1/#", reports: []string{`line1/oven {"limit":300}`, "line1/status offline"}, set: "line1/oven:limit 20"},
	"an absent lamp":   {filter: "y/#", reports: []string{`y/lamp {"state":"OFF"}`, "y/lamp/availability offline"}, set: "y/lamp:state ON"},

	"a Tasmota relay":   {filter: "cmnd/plug/#", publish: "cmnd/plug/POWER ON"},
	"a Tasmota backlog": {filter: "cmnd/tasmotas/#", publish: "cmnd/tasmotas/Backlog Power1 OFF; TelePeriod 60"},
	"a first Shelly":    {filter: "shellies/a/relay/0/command", publish: "shellies/a/relay/0/command on"},
	"a later Shelly":    {filter: "relay/rpc", publish: `relay/rpc {"id":1,"method":"Switch.Set","params":{"id":0,"on":true}}`},
	"a Zigbee lamp":     {filter: "z/lamp/#", reports: []string{zigbeeDevices}, publish: "z/lamp/set/state ON"},
	"a Zigbee lock":     {filter: "z/door/#", reports: []string{zigbeeDevices}, publish: "z/door/set/state UNLOCK"},
	"Zigbee pairing":    {filter: "z/bridge/request/#", publish: "z/bridge/request/permit_join 254"},
}

// TestMQTTCommandsEqualTheReleases sends the same commands at a node of the release, at that node after
// an upgrade, and at a fresh node.
func TestMQTTCommandsEqualTheReleases(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	n := newNode(t, release, "site")
	if !release.has(t, "kinds") || !strings.Contains(n.cli("kinds"), "mqtt-broker") {
		t.Log("this release has no broker")
		return
	}
	site := newMQTTSite(n)
	want := site.deliveries()
	if want["a pump"] == "" || want["a Tasmota relay"] == "" {
		t.Fatalf("the release delivers only %q", want)
	}

	// These are a security fix.
	want["a Zigbee lock"] = ""
	want["Zigbee pairing"] = ""
	// These are corrected, where a release refuses a device that is itself connected.
	if _, err := os.Stat(filepath.Join(release.source, "docs/reference/mqtt-availability.md")); err == nil {
		want["a UPS on battery"] = `ups/set {"outlet":false}`
		want["a stopped line"] = `line1/oven/set {"limit":20}`
	}

	n.stop()
	n.start(current)
	site.requireDeliveries("after the upgrade", want)

	// The releases disagree on a device that its gateway reports offline. A fresh node follows the latest.
	want["an absent lamp"] = ""
	newMQTTSite(newNode(t, current, "fresh")).requireDeliveries("at a fresh node", want)
}

// mqttSite is a node with a broker, and the token of its clients.
type mqttSite struct {
	*node
	address, token string
}

func newMQTTSite(n *node) *mqttSite {
	s := &mqttSite{node: n, address: porttest.Reserve(n.t)}
	n.cli("create", "/devices/broker", "mqtt-broker", "listen="+s.address)
	s.token = n.cli("tokens", "add", "devices", "--scope", "/devices/broker/topics/** operate")
	return s
}

func (s *mqttSite) requireDeliveries(when string, want map[string]string) {
	s.t.Helper()
	for name, got := range s.deliveries() {
		if got != want[name] {
			s.t.Errorf("%s, %s receives %q, want %q", when, name, got, want[name])
		}
	}
}

// deliveries returns what each device receives. A marker follows each command, so nothing waits for silence.
func (s *mqttSite) deliveries() map[string]string {
	s.t.Helper()
	all := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(mqttCommands)) {
		c := mqttCommands[name]
		received := make(chan string, 100)
		device, operator := s.connect(name, received), s.connect("operator", nil)
		for _, report := range c.reports {
			s.must(s.publish(device, report))
		}
		_, err := device.Subscribe(s.t.Context(), &paho.Subscribe{
			Subscriptions: []paho.SubscribeOptions{{Topic: c.filter, QoS: 1}, {Topic: "marker", QoS: 1}},
		})
		s.must(err)

		if address, value, isSet := strings.Cut(c.set, " "); isSet {
			s.await(`\S`, "get", "/devices/broker/topics/"+address)
			_, err = s.version.run(s.home, "", "set", "/devices/broker/topics/"+address, value)
		} else {
			err = s.publish(operator, c.publish)
		}
		if err != nil {
			s.t.Logf("%s, at %s: %v", name, s.version.name, err)
		}

		s.must(s.publish(operator, "marker 1"))
		all[name] = s.beforeMarker(received)
		s.must(device.Disconnect(&paho.Disconnect{}))
		s.must(operator.Disconnect(&paho.Disconnect{}))
	}
	return all
}

func (s *mqttSite) beforeMarker(received chan string) string {
	s.t.Helper()
	var messages []string
	eventually(s.t, func() error {
		for len(received) > 0 {
			text := <-received
			if text == "marker 1" {
				return nil
			}
			messages = append(messages, text)
		}
		return fmt.Errorf("no marker has come after %q", messages)
	})
	return strings.Join(messages, ", ")
}

func (s *mqttSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *mqttSite) connect(id string, received chan<- string) *paho.Client {
	s.t.Helper()
	var conn net.Conn
	eventually(s.t, func() (err error) {
		conn, err = net.Dial("tcp", s.address)
		return err
	})
	s.t.Cleanup(func() { _ = conn.Close() })

	c := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn), PacketTimeout: timeout})
	c.AddOnPublishReceived(func(p paho.PublishReceived) (bool, error) {
		received <- p.Packet.Topic + " " + string(p.Packet.Payload)
		return true, nil
	})
	_, err := c.Connect(s.t.Context(), &paho.Connect{ClientID: id, CleanStart: true, Password: []byte(s.token), PasswordFlag: true})
	s.must(err)
	return c
}

func (s *mqttSite) publish(from *paho.Client, text string) error {
	topic, payload, _ := strings.Cut(text, " ")
	_, err := from.Publish(s.t.Context(), &paho.Publish{Topic: topic, Payload: []byte(payload), QoS: 1})
	return err
}
