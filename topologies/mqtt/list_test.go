package mqtt

import (
	"fmt"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1"
)

// awaitList waits until a search for devices gives lines of "PATH KIND STATUS ADDRESS VALUES".
func (s *site) awaitList(q *apiv1.FindRequest, want ...string) {
	s.t.Helper()
	q.Devices = true
	waittest.Eventually(s.t, func() error {
		found, err := s.Catalog.Find(s.t.Context(), q)
		var lines []string
		for _, e := range found.GetEntries() {
			line := []string{strings.TrimPrefix(e.GetPath(), topics), e.GetKind(), e.GetStatus()}
			if e.GetKind() != "mqtt-broker" {
				line = append(line, e.GetDevice().GetAddress())
				for _, v := range e.GetDevice().GetValues() {
					line = append(line, fmt.Sprint(v.GetName(), "=", v.GetValue()))
				}
			}
			lines = append(lines, strings.Join(line, " "))
		}
		if got := strings.Join(lines, "\n"); err == nil && got != strings.Join(want, "\n") {
			return fmt.Errorf("the list is\n%s\nwant\n%s", got, strings.Join(want, "\n"))
		}
		return err
	})
}

func TestMQTTDevicesAreListedOneByOne(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	network := simulate(t, `
network: one
nodes: {plant: {}}
users:
  plant:
    eva: [{pattern: "/**/freezer/**", right: none}, {pattern: "/**/esp/sensor/**", right: none}, {pattern: "/**", right: view}]
`)
	s := at(t, network, "plant")
	s.addBroker()
	token := s.token("admin")
	sensors := s.connect(token)
	sensors.publish("freezer", `{"battery":80,"temperature":-20}`)
	sensors.publish("esp/status", "online")
	sensors.publish("esp/sensor/humidity", "40")
	sensors.publish("homeassistant/sensor/esp/config", `{"name":"esp"}`)
	plug := s.connect(token, withWill("tele/plug/LWT", "Offline"))
	plug.publish("tele/plug/SENSOR", `{"ENERGY":{"Power":42}}`)
	plug.publish("stat/plug/RESULT", `{"POWER":"ON"}`)
	check(t, plug.conn.Close())

	const (
		broker  = "/devices/broker mqtt-broker down"
		esp     = "/esp mqtt.device ok esp humidity=40"
		freezer = "/freezer mqtt.device ok freezer temperature=-20 battery=80"
		dead    = "/tele/plug mqtt.device down tele/plug ENERGY.Power=42"
	)
	s.awaitList(&apiv1.FindRequest{Path: "/devices/broker"}, broker, esp, freezer, dead)
	s.awaitList(&apiv1.FindRequest{Path: "/devices/broker", WithoutMqtt: true}, broker)
	s.awaitList(&apiv1.FindRequest{Text: "freez"}, freezer)
	s.awaitList(&apiv1.FindRequest{Kinds: []string{"mqtt.device"}, Statuses: []string{"down"}}, dead)

	client, err := network.Client(t.Context(), "plant", "eva")
	check(t, err)
	defer client.Close()
	eva := &site{Client: client, t: t}
	eva.awaitList(&apiv1.FindRequest{Path: topics}, "/esp mqtt.device ok esp", dead)
}
