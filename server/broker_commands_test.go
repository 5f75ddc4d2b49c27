package server

import (
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

// mqttClient is an MQTT 5 client that collects the topics of what it receives.
type mqttClient struct {
	*paho.Client
	t        *testing.T
	received chan string
}

func connectMQTT(t *testing.T, address, id, token string, will *paho.WillMessage) (*mqttClient, error) {
	t.Helper()
	var conn net.Conn
	waittest.Eventually(t, func() (err error) {
		conn, err = net.Dial("tcp", address)
		return err
	})
	t.Cleanup(func() { _ = conn.Close() })

	c := &mqttClient{t: t, received: make(chan string, 100)}
	c.Client = paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn), PacketTimeout: time.Minute})
	c.AddOnPublishReceived(func(p paho.PublishReceived) (bool, error) {
		c.received <- p.Packet.Topic
		return true, nil
	})
	_, err := c.Connect(t.Context(), &paho.Connect{
		ClientID: id, CleanStart: true, Password: []byte(token), PasswordFlag: token != "", WillMessage: will,
	})
	return c, err
}

// sends publishes messages, each written "TOPIC PAYLOAD", and checks whether they are accepted.
func (c *mqttClient) sends(accepted bool, messages ...string) {
	c.t.Helper()
	for _, text := range messages {
		topic, payload, _ := strings.Cut(text, " ")
		_, err := c.Publish(c.t.Context(), &paho.Publish{Topic: topic, Payload: []byte(payload), QoS: 1})
		if (err == nil) != accepted {
			c.t.Errorf("publishing %s gives %v", text, err)
		}
	}
}

func (r *running) awaitAudit(parts ...string) (log string) {
	r.t.Helper()
	for _, part := range parts {
		r.eventually(func() string { return "the audit log lacks " + part + ":\n" + log }, func() bool {
			log = strings.Join(r.audited(0), "\n")
			return strings.Contains(log, part)
		})
	}
	return log
}

func TestPublishedCommandsNeedTheirRightsAndAreAudited(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const topics = "/devices/broker/topics"
	n := startSignInNode(t, nil)
	address := porttest.Reserve(t)
	n.user("olga", rule(topics+"/**", model.RightOperate))
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+address, "anonymous_user=olga", "protect_commands=false")
	operator := n.senderToken("olga", "house")
	connect := func(id, token string) *mqttClient {
		c, err := connectMQTT(t, address, id, token, nil)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}

	gateway, panel := connect("gateway", operator), connect("panel", operator)
	panel.sends(true, "z/door/set/state TOGGLE") // nothing says yet that it is a lock, and the answer is not cached
	gateway.sends(true, `z/bridge/devices [{"friendly_name":"lamp"},{"friendly_name":"door","definition":{"exposes":[{"type":"lock"}]}}]`)
	if _, err := gateway.Subscribe(t.Context(), &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: "z/#"}}}); err != nil {
		t.Fatal(err)
	}

	panel.sends(false, "z/door/set/state TOGGLE", "z/door/set UNLOCK", "z/bridge/request/permit_join 254")
	connect("guest", "").sends(false, "z/door/set/state UNLOCK")
	n.awaitSenderAlerts(
		`warning /devices/broker: a command from the sender "house" is not accepted: client "panel": olga needs configure on `+topics+"/z/bridge/request",
		`warning /devices/broker: a command sent to broker is not accepted: client "guest": olga needs configure on `+topics+"/z/door",
	)
	if _, err := connectMQTT(t, address, "dying", operator, &paho.WillMessage{Topic: "z/door/set/state", Payload: []byte("UNLOCK")}); err == nil {
		t.Error("an operator may leave a last will that unlocks the door")
	}

	panel.sends(true, "z/lamp/set/state ON", "cmnd/plug/POWER OFF", "cmnd/plug/Password1 sesame")
	connect("owner", n.senderToken("admin", "keys")).sends(true, "z/door/1/set/state UNLOCK")
	for _, want := range []string{"z/lamp/set/state", "z/door/1/set/state"} {
		if got := <-gateway.received; got != want {
			t.Errorf("the gateway receives %s, want %s", got, want)
		}
	}
	log := n.awaitAudit("olga publish "+topics+"/z/lamp/set/state: z/lamp/set/state on | done", "cmnd/plug/POWER off",
		"cmnd/plug/Password1", "z/door/1/set/state unlock",
		"z/door/set unlock | refused", "as its last will: z/door/set/state unlock", "olga needs configure on "+topics+"/z/door for this command")
	if strings.Contains(log, "sesame") {
		t.Errorf("the audit log has a password:\n%s", log)
	}

	n.ahead.Add(int64(20 * time.Minute))
	n.awaitSenderAlerts()
}

func TestDefaultsRefuseCommandsAndRaiseAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const valve = "/devices/broker/topics/zigbee2mqtt/valve"
	n := startSignInNode(t, nil)
	address := porttest.Reserve(t)
	n.user("olga", rule("/devices/broker/topics/**", model.RightOperate))
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+address)
	gateway, err := connectMQTT(t, address, "gateway", n.senderToken("olga", "house"), nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := gateway.Subscribe(t.Context(), &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: "zigbee2mqtt/+/set"}}}); err != nil {
		t.Fatal(err)
	}
	gateway.sends(true, `homeassistant/climate/valve/config {"name":"valve"}`,
		`zigbee2mqtt/bridge/devices [{"friendly_name":"valve","definition":{"exposes":[
		{"type":"numeric","property":"setpoint","access":7,"value_min":5,"value_max":30}]}}]`, `zigbee2mqtt/valve {"setpoint":20}`)

	set := func(value float64) error {
		q := router.Request{Op: controller.OpSet, Path: model.MustPath(valve), Name: "setpoint", Value: model.Float64(value)}
		_, err := n.router.Execute(t.Context(), administrator, q)
		return err
	}
	waittest.Eventually(t, func() error { return set(21.5) })
	if _, exists := n.env().Tree.Lookup(model.MustPath("/devices/broker/topics/homeassistant")); exists {
		t.Error("a discovery topic of Home Assistant has become a context")
	}
	if err := set(215); model.KindOf(err) != model.KindInvalid {
		t.Errorf("a value outside the valve's limits gives %v", err)
	}
	gateway.sends(false, "cmnd/tasmotas/Reset 1")

	n.awaitSenderAlerts(
		`warning /devices/broker: a command from the sender "house" is not accepted: client "gateway": olga needs configure`,
		"warning "+valve+": a command sent to valve is not accepted: 215 is above the device's maximum of 30",
	)
}

func TestMQTTDevicesCountInCoverageAndLists(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	address := porttest.Reserve(t)
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+address)
	sensor, err := connectMQTT(t, address, "sensor", n.senderToken("admin", "sensors"), nil)
	if err != nil {
		t.Fatal(err)
	}
	sensor.sends(true, `freezer {"temperature":-20}`)

	for query, want := range map[string]string{
		"/coverage?path=/":             `"cause":"no-availability"`,
		"/coverage?summary=true":       `"silent":2`,
		"/find?devices=true&text=free": `"kind":"mqtt.device"`,
	} {
		get := func(query string) string { return string(n.rest(n.token, http.MethodGet, query, "").raw) }
		n.eventually(func() string { return query + " gives " + get(query) }, func() bool { return strings.Contains(get(query), want) })
		if got := get(query + "&mqtt=false"); strings.Contains(got, want) {
			t.Errorf("%s gives %s without MQTT devices", query, got)
		}
	}
}

func TestCoverageHasTheSilenceOfATopicThatIsNoDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	address, token := porttest.Reserve(t), n.senderToken("admin", "sensors")
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+address)
	sensor, err := connectMQTT(t, address, "sensor", token, nil)
	if err != nil {
		t.Fatal(err)
	}
	n.ok(n.token, "create /devices/plain mqtt", "url=mqtt://"+address, "user=sensor", "password="+token, "topics=freezer", "discover=false")
	n.ok(n.token, "create /alerts/warm alert", "watch=/devices/plain/topics/freezer:number", "when=value > 0")

	var report string
	n.eventually(func() string { return "coverage is " + report }, func() bool {
		sensor.sends(true, "freezer -20")
		report = string(n.rest(n.token, http.MethodGet, "/coverage?path=/devices/plain", "").raw)
		return strings.Contains(report, `"cause":"silence-unnoticed"`)
	})
}
