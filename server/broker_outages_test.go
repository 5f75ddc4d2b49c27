package server

import (
	"net"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

// TestDeadMQTTGatewayIsTheRootCause also checks that a restart leaves the alert active.
func TestDeadMQTTGatewayIsTheRootCause(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n := makeNode(t, "site")

	address := porttest.Reserve(t)
	n.set("/alerts/device-down", "delay", model.Duration(0))
	createFromText(t, n.Node, "/alerts/warm", "alert", "watch=/devices/**:t", "when=value > 0")
	createFromText(t, n.Node, "/devices/broker", "mqtt-broker", "listen="+address, "anonymous_user=admin")
	connect := func(device, will string) (conn net.Conn) {
		waittest.Eventually(t, func() (err error) {
			conn, err = net.Dial("tcp", address)
			return err
		})
		c := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn)})
		must(c.Connect(t.Context(), &paho.Connect{ClientID: device, CleanStart: true, WillMessage: &paho.WillMessage{Topic: device + will, Payload: []byte("offline")}}))
		must(c.Publish(t.Context(), &paho.Publish{Topic: device + "/freezer", Payload: []byte(`{"t":5}`), QoS: 1}))
		return conn
	}

	conn := connect("z", "/bridge/state")
	n.alertOf("warm", "the freezer is warm", func(a *alerts.Alert) bool { return a.Active })
	must(nil, conn.Close())
	down := n.alertOf("device-down", "the gateway is down", func(a *alerts.Alert) bool { return a.Active })
	if down.Message != "z is down (no-response): its connection was lost" {
		t.Errorf("the alert is %q, with the labels %v", down.Message, down.Labels)
	}
	n.alertOf("warm", "the freezer is behind its gateway", func(a *alerts.Alert) bool { return a.Cause == down.ID })

	n.stop()
	n.start("site")
	n.alertOf("device-down", "the gateway is still down", func(a *alerts.Alert) bool { return a.Active })

	defer connect("z", "/bridge/state").Close()
	n.alertOf("device-down", "the gateway is back", func(a *alerts.Alert) bool { return !a.Active })

}
