package mqtt

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/proto/apiv1"
)

// zigbee is a running Zigbee2MQTT. Its devices are in zigbee/radio.js.
type zigbee struct {
	t       *testing.T
	process *exec.Cmd
	input   io.WriteCloser
	output  *bufio.Scanner
}

func startZigbee(t *testing.T, folder, address, token string) *zigbee {
	t.Helper()
	process := exec.CommandContext(t.Context(), needs.Program(t, "node"), "zigbee/gateway.js", folder, "mqtt://"+address, token)
	process.Stderr = os.Stderr
	input, err := process.StdinPipe()
	check(t, err)
	output, err := process.StdoutPipe()
	check(t, err)
	check(t, process.Start())

	z := &zigbee{t, process, input, bufio.NewScanner(output)}
	t.Cleanup(z.stop)
	z.expect("ready")
	return z
}

func (z *zigbee) expect(line string) {
	z.t.Helper()
	if !z.output.Scan() || z.output.Text() != line {
		z.t.Fatalf("Zigbee2MQTT printed %q, want %q", z.output.Text(), line)
	}
}

func (z *zigbee) do(action, device string, value int) {
	z.t.Helper()
	_, err := fmt.Fprintf(z.input, "[%q,%q,%d]\n", action, device, value)
	check(z.t, err)
	z.expect("done")
}

func (z *zigbee) stop() {
	_ = z.input.Close()
	_ = z.process.Wait() // it may have been stopped before
}

// command sets a variable, and requires an outcome.
func (s *site) command(address, value, want string) {
	s.t.Helper()
	answer, err := s.Tree.Set(s.t.Context(), &apiv1.SetRequest{Address: address, Text: value, Confirm: true})
	check(s.t, err)
	if got := answer.GetCommand(); got.GetOutcome() != want {
		s.t.Fatalf("setting %s gives %v, want %s", address, got, want)
	}
}

// awaitAlerts waits until the active alerts of devices are on these paths below a context, and returns their IDs.
func (s *site) awaitAlerts(below string, want ...string) (ids map[string]string) {
	s.t.Helper()
	waittest.Eventually(s.t, func() error {
		list, err := s.Alerts.ListAlerts(s.t.Context(), &apiv1.ListAlertsRequest{Path: "/devices"})
		var got []string
		ids = map[string]string{}
		for _, a := range list.GetAlerts() {
			if path := strings.TrimPrefix(a.GetPath(), below); a.GetActive() {
				got = append(got, path)
				ids[path] = a.GetId()
			}
		}
		slices.Sort(got)
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("the alerts are on %q, want %q", got, want)
		}
		return err
	})
	return ids
}

// publishAt calls the function publish of a broker or of its client.
func (s *site) publishAt(device, topic, payload string) {
	s.t.Helper()
	_, err := s.Tree.Call(s.t.Context(), &apiv1.CallRequest{Path: device, Function: "publish", Texts: map[string]string{"topic": topic, "payload": payload}})
	check(s.t, err)
}

// awaitWithdrawal waits until an alert is withdrawn because its device was removed or renamed.
func (s *site) awaitWithdrawal(id, action string) {
	s.t.Helper()
	waittest.Eventually(s.t, func() error {
		ended, err := s.Alerts.GetAlert(s.t.Context(), &apiv1.GetAlertRequest{Id: id})
		for _, entry := range ended.GetTimeline() {
			if entry.GetKind() == "withdrawn" && strings.Contains(entry.GetText(), action+" its device at the gateway") {
				return nil
			}
		}
		return fmt.Errorf("the alert has the timeline %v: %w", ended.GetTimeline(), err)
	})
}

func needZigbee(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("zigbee/node_modules/zigbee2mqtt"); err != nil {
		t.Fatalf("run npm ci in topologies/mqtt/zigbee: %v", err)
	}
}

func TestHeavyZigbee2MQTTAtTheBroker(t *testing.T) {
	needs.Time(t)
	needZigbee(t)
	s := single(t, "listen=127.0.0.1:"+porttest.ReservePort(t), "max_devices=40")
	s.useZigbee("/devices/broker", s, s.token("admin"), "unreadable")
}

func TestHeavyZigbee2MQTTBehindMosquitto(t *testing.T) {
	needs.Time(t)
	needZigbee(t)
	s := single(t)
	far, _ := s.startMosquitto("")
	s.create("/devices/home", "mqtt", "url=mqtt://"+far.addresses["mqtt"], "topics=#", "max_topics=40", "poll_interval=50ms")
	s.await("/devices/home:connected", "true", "good")
	s.useZigbee("/devices/home", far, "", "refused")
}

// useZigbee runs a gateway at a broker. The device that reads it counts unreadable messages in a variable.
func (s *site) useZigbee(device string, broker *site, token, unreadable string) {
	t, folder := s.t, s.t.TempDir()
	z := device + "/topics/zigbee2mqtt/"
	const attic, loft, window = "attic/_availability", "loft/_availability", "window/_availability"
	gateway := startZigbee(t, folder, broker.addresses["mqtt"], token)

	// Only what a device has acknowledged is confirmed.
	gateway.do("reportOnOff", "door", 0)
	s.await(z+"door:contact", "true", "good")
	s.command(z+"lamp:state", "ON", "confirmed")
	gateway.do("unplug", "lamp", 0)
	s.command(z+"lamp:state", "OFF", "unknown")
	s.await(z+"hall:state", "ON", "")
	s.command(z+"hall:state", "OFF", "sent")
	s.await(z+"lamp:state", "OFF", "uncertain")
	for _, brightness := range []string{"10", "20", "30"} {
		s.publishAt(device, "zigbee2mqtt/hall/set", `{"brightness":`+brightness+`}`)
	}
	s.await(z+"lamp:brightness", "30", "uncertain")
	s.command(z+"relay:state", "ON", "sent")
	s.await(z+"relay:state", "ON", "uncertain")
	s.command(z+"blind:position", "30", "sent")
	s.await(z+"blind:position", "30", "uncertain")

	// One device leaves, and a user renames and removes one that is down.
	rename := func(from, to string) {
		s.publishAt(device, "zigbee2mqtt/bridge/request/device/rename", fmt.Sprintf(`{"from":%q,"to":%q}`, from, to))
	}
	gateway.do("leave", "window", 0)
	alerts := s.awaitAlerts(z, attic, window)
	rename("attic", "loft")
	s.awaitWithdrawal(alerts[attic], "renamed")
	alerts = s.awaitAlerts(z, loft, window)
	broker.connect(token).publish("zigbee2mqtt/bridge/request/device/remove", `{"id":"loft"}`)
	s.awaitAlerts(z, window)
	s.awaitWithdrawal(alerts[loft], "removed")
	for _, counter := range []string{"left_out", unreadable} {
		if count := s.await(device+":"+counter, "", "good"); count != "0" {
			t.Errorf("%s is %s", counter, count)
		}
	}

	// Values survive a restart of the node, and a restart of the gateway does not refresh them.
	s = s.restart()
	s.await(z+"door:contact", "true", "uncertain")
	s.await(device+":state", "ok", "good")
	if token != "" { // at another broker the gateway has stayed connected
		s.await(z+"bridge/state:state", "online", "good")
	}
	s.await(z+"bridge/state:state", "online", "")
	s.command(z+"hall:state", "OFF", "sent")
	s.await(z+"lamp:state", "OFF", "uncertain")
	gateway.stop()
	gateway = startZigbee(t, folder, broker.addresses["mqtt"], token)
	gateway.do("reportOnOff", "lamp", 1)
	s.await(z+"lamp:state", "ON", "good")
	s.await(z+"door:contact", "true", "uncertain")
	gateway.do("reportOnOff", "door", 0)
	s.await(z+"door:contact", "true", "good")
	gateway.do("unplug", "lamp", 0)
	s.command(z+"lamp:state", "ON", "unknown") // this takes longer than an outage needs to show
	s.awaitAlerts(z, window)

	// The alerts on a device's values end too, although they wait for their variables after a restart.
	s.create("/alerts/bright", "alert", "watch="+z+"door:linkquality", "warning_at=100")
	alerts = s.awaitAlerts(z, "door", window)
	rename("door", "gate")
	s.awaitWithdrawal(alerts["door"], "renamed")
	s.await(z+"door:contact", "true", "uncertain")
	gateway.do("reportOnOff", "door", 0)
	s.create("/alerts/bright-gate", "alert", "watch="+z+"gate:linkquality", "warning_at=100")
	alerts = s.awaitAlerts(z, "gate", window)
	broker.connect(token).publish("zigbee2mqtt/bridge/request/device/remove", "gate")
	s.awaitWithdrawal(alerts["gate"], "removed")

	// A leave raises its alert although the node restarts first.
	gateway.do("leave", "relay", 0)
	s.await(z+"relay/_availability:state", "no-response", "good")
	s = s.restart()
	s.awaitAlerts(z, "relay/_availability", window)
}
