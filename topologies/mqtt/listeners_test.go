package mqtt

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"

	"github.com/coder/websocket"
	"github.com/eclipse/paho.golang/paho"
)

// selfSigned writes a certificate for 127.0.0.1 with its key to one file, and returns the file, and
// both as text.
func selfSigned(t *testing.T, name string) (file, certificate, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	signed, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	check(t, err)
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	check(t, err)
	certificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}))
	key = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}))
	file = filepath.Join(t.TempDir(), name+".pem")
	check(t, os.WriteFile(file, []byte(certificate+key), 0o600))
	return file, certificate, key
}

func TestTLSCertificatesAndWebSocket(t *testing.T) {
	needs.Time(t)
	ca, certificate, key := selfSigned(t, "broker")
	meter, authority, _ := selfSigned(t, "meter")
	forged, _, _ := selfSigned(t, "admin")
	s := single(t, "listen_tls=127.0.0.1:0", "listen_wss=127.0.0.1:0", "certificate="+certificate, "key="+key, "client_ca="+authority, "anonymous_user=guest")
	token := s.user("meter", topics+"/meter operate")
	publish := func(value string, login ...string) (string, error) {
		return s.mosquitto("pub", "mqtts", append(login, "--cafile", ca, "-q", "1", "-t", "meter", "-m", value)...)
	}
	for value, login := range map[string][]string{"11": {"--cert", meter, "--key", meter}, "22": {"-u", "any", "-P", token}} {
		if out, err := publish(value, login...); err != nil {
			t.Fatalf("%s: %v", out, err)
		}
		s.await(topics+"/meter:value", value, "good")
	}
	if _, err := publish("33", "--cert", forged, "--key", forged); err == nil {
		t.Fatal("a certificate of another authority has signed in")
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(certificate))
	pair, err := tls.LoadX509KeyPair(meter, meter)
	check(t, err)
	overWebSocket := func(token string, header http.Header) (*client, error) {
		transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}}
		ws, _, err := websocket.Dial(t.Context(), "wss://"+s.addresses["wss"]+"/mqtt", &websocket.DialOptions{ //nolint:bodyclose // Dial closes it
			Subprotocols: []string{"mqtt"}, HTTPHeader: header, HTTPClient: &http.Client{Transport: transport},
		})
		check(t, err)
		c, _, err := s.connectOver(websocket.NetConn(t.Context(), ws, websocket.MessageBinary), token)
		return c, err
	}
	page := http.Header{"Origin": {"https://other.example"}}
	if _, err := overWebSocket("", page); err == nil {
		t.Fatal("a web page has signed in with the browser's certificate")
	}
	_, err = overWebSocket(token, page)
	check(t, err)
	c, err := overWebSocket("", nil)
	check(t, err)
	c.publish("meter", "44")
	s.await(topics+"/meter:value", "44", "good")
	check(t, s.set("/users/meter:enabled", "false"))
	c.expectEnd(0x87, "no longer valid")

	s.user("guest", topics+"/meter view")
	guest := s.connect("").subscribe("banyan/values" + topics + "/meter/value")
	guest.until(`"value":44`)
	contains(t, guest.refusal("meter", "55"), "0x87")

	// Whoever could choose these settings could become any user.
	s.create("/devices/second", "mqtt-broker", "listen=127.0.0.1:0")
	engineer := s.connect(s.user("engineer", "/devices/** administer"))
	engineer.publish("banyan/set/devices/second/max_clients", "5")
	contains(t, engineer.refusal("banyan/set/devices/second/anonymous_user", "admin"), "0x87", "administer on the whole tree")
	contains(t, engineer.refusal("banyan/set/devices/second/client_ca", authority), "0x87", "administer on the whole tree")
}

func TestLimitsAreClearRefusals(t *testing.T) {
	needs.Time(t)
	s := single(t, "max_clients=2", "max_packet=2048", "max_devices=1")
	token := s.token("admin")
	named := func(c *paho.Connect) { c.ClientID = "same" }
	first, ack, err := s.dial(token, named)
	check(t, err)
	if *ack.Properties.MaximumPacketSize != 2048 {
		t.Fatalf("the announced maximum is %d", *ack.Properties.MaximumPacketSize)
	}
	other := s.connect(s.token("admin"), named) // another token has its own client IDs
	if _, ack, _ = s.dial(token); ack == nil || ack.ReasonCode != 0x97 {
		t.Fatalf("a third client is answered with %v", ack)
	}
	contains(t, ack.Properties.ReasonString, "max_clients")
	out, _ := s.mosquitto("pub", "mqtt", "-V", "311", "-u", "any", "-P", token, "-t", "a", "-m", "1")
	contains(t, out, "unavailable")

	second := s.connect(token, named)
	first.expectEnd(0x8e, "client ID")
	other.publish("a", "1")
	contains(t, other.refusal("b", "1"), "0x97", "max_devices")
	contains(t, other.refusal("banyan/values/a", "1"), "0x99")
	_, err = second.Publish(t.Context(), &paho.Publish{Topic: "a", Payload: []byte(strings.Repeat("x", 4000))})
	if !errors.Is(err, net.ErrClosed) { // the refusal can arrive, and close the client, before it has written the payload
		check(t, err)
	}
	second.expectEnd(0x95, "max_packet")
	s.await("/devices/broker:last_refusal", "larger than 2048 bytes", "good")

	s.create("/devices/twin", "mqtt-broker", "listen="+s.addresses["mqtt"])
	s.await("/devices/twin:last_error", "address already in use", "good")
	for setting, want := range map[string]string{"listen=1883": "like 127.0.0.1:1883", "listen=": "at least one", "profiles=a/+=none": "none", "client_ca=ca.pem": "not a file name"} {
		_, err := s.Tree.Create(t.Context(), &apiv1.CreateRequest{Path: "/devices/bad", Kind: "mqtt-broker", Texts: texts([]string{"listen=127.0.0.1:0", setting})})
		contains(t, fmt.Sprint(err), want)
	}
}
