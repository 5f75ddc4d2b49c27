package mqtt

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
)

// bridge starts a mosquitto with a bridge to the site.
func (s *site) bridge(token, options string) (*site, *exec.Cmd) {
	return s.startMosquitto(fmt.Sprintf("connection up\naddress %s\nremote_username any\nremote_password %s\nrestart_timeout 1\n%s",
		s.addresses["mqtt"], token, options))
}

// startMosquitto starts a mosquitto that admits anybody, with further lines in its configuration.
func (s *site) startMosquitto(lines string) (*site, *exec.Cmd) {
	t := s.t
	port, file := porttest.ReservePort(t), filepath.Join(t.TempDir(), "mosquitto.conf")
	check(t, os.WriteFile(file, fmt.Appendf(nil, "listener %s 127.0.0.1\nallow_anonymous true\n%s\n", port, lines), 0o600))
	bridge := exec.CommandContext(t.Context(), needs.Program(t, "mosquitto"), "-c", file)
	check(t, bridge.Start())
	t.Cleanup(func() { _ = bridge.Wait() })

	far := &site{t: t, addresses: map[string]string{"mqtt": "127.0.0.1:" + port}}
	waittest.Eventually(t, func() error {
		_, err := far.mosquitto("pub", "mqtt", "-t", "ready", "-n")
		return err
	})
	return far, bridge
}

func TestMosquittoBridge(t *testing.T) {
	needs.Time(t)
	for _, version := range []string{"", "bridge_protocol_version mqttv50"} {
		t.Run(version, func(t *testing.T) {
			s := at(t, simulate(t, "network: one\nnodes: {plant: {}}"), "plant")
			s.create("/profiles/press", "device-profile", "source="+pressProfile)
			s.addBroker("profiles=site/press=press")
			token := s.user("bridge", topics+"/site/** operate")
			check(t, s.set("/users/bridge:enabled", "false"))
			far, bridge := s.bridge(token, "topic site/# both 0\n"+version)
			far.connect("").retain("site/level", "6")
			far.connect("").retain("site/press/state", `{"t": 215}`)
			check(t, s.set("/users/bridge:enabled", "true"))
			s.await(topics+"/site/level:value", "6", "uncertain") // it may be months old
			s.await(topics+"/site/press:temperature", "21.5", "uncertain")

			device := far.connect("").subscribe("site/level/#")
			device.expect("site/level", "6")
			device.retain("site/level", "7")
			device.expect("site/level", "7")
			s.await(topics+"/site/level:value", "7", "good")
			check(t, s.set(topics+"/site/level:value", "8"))
			device.expect("site/level/set", "8") // and no echo before it

			check(t, bridge.Process.Kill())
			s.await(topics+"/site/level:value", "7", "bad")
		})
	}
}

// refusedBridge sends a message without the right, one that is too large, and a reading of 2.
func refusedBridge(t *testing.T, options string) *site {
	s := single(t, "max_packet=2048", "listen="+porttest.Reserve(t))
	far, _ := s.bridge(s.user("bridge", topics+"/site/** operate"), "topic # out 1\nremote_clientid hall\n"+options)
	device := far.connect("")
	device.retain("site/up", "1")
	s.await("/devices/broker:retained", "1", "good")

	device.publish("other/level", "1")
	device.publish("site/camera", strings.Repeat("x", 4000))
	device.publish("site/level", "2")
	return s
}

func TestHeavyBlockedBridgeRaisesAnAlert(t *testing.T) {
	needs.Time(t)
	s := refusedBridge(t, "")
	operator := s.connect(s.token("admin")).subscribe("banyan/alerts/devices/broker")
	operator.until(`client \"hall\" keeps sending a message that it has no right to publish`)

	check(t, s.set("/users/bridge:rules", table([]string{topics + "/** operate"})))
	s.await("/devices/broker:blocked_client", "larger than max_packet", "good")
	s.await("/devices/broker:last_refusal", `(client "hall" from 127.`, "good")

	check(t, s.set("/devices/broker:max_packet", "8192"))
	s.await(topics+"/site/camera:value", "xxx", "good")
	s.await(topics+"/site/level:value", "2", "good")
	s.connect(s.token("admin")).subscribe("banyan/alerts/devices/broker").until(`"active":false`)
}

func TestMQTT5BridgeGoesOnAfterARefusal(t *testing.T) {
	needs.Time(t)
	refusedBridge(t, "bridge_protocol_version mqttv50").await(topics+"/site/level:value", "2", "good")
}
