package mqtt

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"

	"github.com/coder/websocket"
	"github.com/eclipse/paho.mqtt.golang/packets"
)

// relay passes a connection on to the broker, after the bytes that were already read from it.
func relay(conn net.Conn, b *mosquitto, read []byte) {
	defer func() { _ = conn.Close() }()
	to, err := net.Dial("tcp", b.address())
	if err != nil {
		return
	}
	_, _ = to.Write(read)
	go func() { _, _ = io.Copy(to, conn); _ = to.Close() }()
	_, _ = io.Copy(conn, to)
}

func accept(t *testing.T, serve func(net.Conn)) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go serve(conn)
		}
	}()
	return listener.Addr().String()
}

// TestVersionsAndTransports: a message goes out and comes back over each of them.
func TestVersionsAndTransports(t *testing.T) {
	b := startBroker(t)
	older := func(refusal string) string { // a broker that has no MQTT 5
		return "mqtt://" + accept(t, func(conn net.Conn) {
			head := make([]byte, 9)
			if _, err := io.ReadFull(conn, head); err == nil && head[8] == version311 {
				relay(conn, b, head)
			}
			_, _ = io.WriteString(conn, refusal)
			_ = conn.Close()
		})
	}
	upgrade := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if socket, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"mqtt"}}); err == nil && socket.Subprotocol() == "mqtt" && r.URL.Path == "/mqtt" {
			relay(websocket.NetConn(t.Context(), socket, websocket.MessageBinary), b, nil)
		}
	})
	authority, from, to := devicetest.NewAuthority(t), time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	mutual := authority.Server(from, to, "127.0.0.1")
	mutual.ClientAuth = tls.RequireAnyClientCert
	plain, secure := httptest.NewServer(upgrade), httptest.NewUnstartedServer(upgrade)
	secure.TLS = mutual
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	overTLS := "mqtts://" + accept(t, func(conn net.Conn) { relay(tls.Server(conn, mutual), b, nil) })
	certificate, key := authority.Issue(from, to, "client")
	for name, c := range map[string][2]string{
		"3.1.1": {"tcp://" + b.address(), "3.1.1"}, "3.1": {"mqtt://" + b.address(), "3.1"},
		"closes on 5": {older(""), "auto"}, "refuses 5": {older("\x20\x02\x00\x01"), "auto"},
		"WebSocket": {"ws://" + plain.Listener.Addr().String(), "5"}, "secure WebSocket": {"wss://" + secure.Listener.Addr().String() + "/mqtt", "3.1.1"},
		"client certificate": {overTLS, "auto"},
	} {
		t.Run(name, func(t *testing.T) {
			s := devices.Settings{"url": model.String(c[0]), "mqtt_version": model.String(c[1]), "topics": model.String("t"), "discover": model.Bool(false)}
			if strings.HasPrefix(c[0], "mqtts") || strings.HasPrefix(c[0], "wss") {
				s["ca"], s["client_certificate"], s["client_key"] = model.String(authority.PEM), model.String(certificate), model.String(key)
			}
			d, record := open(t, b, s), devicetest.NewRecorder(schema)
			stream(t, d, record)
			payload := strings.Repeat(" ", 40_000) // beyond the WebSocket library's default limit
			for _, payload := range []string{payload, name} {
				if err := d.broker.publish(t.Context(), outgoing{topic: "t", payload: []byte(payload), qos: 1}); err != nil {
					t.Fatal(err)
				}
			}
			said(t, record, "text", name, good, "topics", "t")
		})
	}
}

func TestOversizedMessageIsNotSilent(t *testing.T) {
	b := startBroker(t)
	for _, version := range []string{"5", "3.1.1"} {
		d := open(t, b, devices.Settings{"profile": model.String("press"), "mqtt_version": model.String(version)})
		record := devicetest.NewRecorder(d.shape)
		stream(t, d, record)
		b.publish(t, "plant/press/temperature", strings.Repeat("1", 2*maxPayload))
		said(t, record, "temperature", model.Value{}.String(), failed)
		b.publish(t, "plant/press/temperature", "20")
		said(t, record, "temperature", "20", good)
		if err := d.Poll(t.Context(), record); err != nil || !strings.Contains(record.Named("last_refused_message").Value.Text(), "larger than") {
			t.Errorf("%v, %v", record.Named("last_refused_message"), err)
		}
	}
}

// TestRefusedFilters: granted filters are served, refused ones are named, and none granted is a failure.
func TestRefusedFilters(t *testing.T) {
	url := "mqtt://" + accept(t, func(conn net.Conn) {
		defer func() { _ = conn.Close() }()
		for packet, err := packets.ReadPacket(conn); err == nil; packet, err = packets.ReadPacket(conn) {
			switch p := packet.(type) {
			case *packets.ConnectPacket:
				_, _ = io.WriteString(conn, "\x20\x02\x00\x00")
			case *packets.SubscribePacket:
				ack := packets.NewControlPacket(packets.Suback).(*packets.SubackPacket)
				ack.MessageID, ack.ReturnCodes = p.MessageID, []byte{firstFailure, 1}[:len(p.Topics)]
				_ = ack.Write(conn)
				_, _ = io.WriteString(conn, "\x30\x05\x00\x01a12")
			}
		}
	})
	subscriber := func(topics string) *device {
		return open(t, nil, devices.Settings{"url": model.String(url), "mqtt_version": model.String("3.1.1"), "topics": model.String(topics), "discover": model.Bool(false)})
	}
	record := devicetest.NewRecorder(schema)
	stream(t, subscriber("secret,a"), record)
	said(t, record, "number", "12", good, "topics", "a")
	said(t, record, "refused_filters", "secret", good)
	if err := subscriber("secret").Stream(t.Context(), record); err == nil || !strings.Contains(err.Error(), "secret") {
		t.Errorf("without any filter: %v", err)
	}
}

// TestHostStateIsShared: the host is online while any of its devices is, whatever else is said of it.
func TestHostStateIsShared(t *testing.T) {
	b := startBroker(t)
	const topic = "spBv1.0/STATE/scada"
	heard := b.subscribe(t, topic, 5)
	var stops []func() error
	for _, edge := range []string{"g/a", "g/b"} {
		d := open(t, b, devices.Settings{"sparkplug": model.String(edge), "host_id": model.String("scada")})
		if err := d.Poll(t.Context(), devicetest.NewRecorder(schema)); err != nil {
			t.Fatal(err)
		}
		stops = append(stops, stream(t, d, devicetest.NewRecorder(schema)))
	}
	_ = stops[1]()
	answer := b.subscribe(t, topic, 3) // the retained state, a foreign "offline", and the answer
	b.publish(t, topic, `{"online":false,"timestamp":1}`, "-r")
	answer()
	_ = stops[0]()
	states := heard()
	if len(states) != 5 || !strings.Contains(states[0], "true") || states[1] != states[0] || states[3] != states[0] || states[4] != strings.Replace(states[0], "true", "false", 1) {
		t.Errorf("the states were %q", states)
	}
}
