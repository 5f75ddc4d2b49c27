package coap

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
)

// libcoap is libcoap's example server. A PUT creates a resource that can be observed.
type libcoap struct {
	t             *testing.T
	plain, secure string
	arguments     []string
	kill          func()
}

func startServer(t *testing.T, arguments ...string) *libcoap {
	port := porttest.ReserveLow(t, 2) // DTLS takes the next one
	s := &libcoap{
		t: t, plain: fmt.Sprint("coap://127.0.0.1:", port), secure: fmt.Sprint("coaps://127.0.0.1:", port+1),
		arguments: append([]string{"-A", "127.0.0.1", "-p", strconv.Itoa(port), "-d", "10"}, arguments...),
	}
	s.start()
	return s
}

func (s *libcoap) start() {
	server := exec.CommandContext(s.t.Context(), needs.Program(s.t, "coap-server-openssl"), s.arguments...)
	if err := server.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.kill = func() { _, _ = server.Process.Kill(), server.Wait() }
	s.t.Cleanup(s.kill)
	s.put("/temp", "21.5")
}

func (s *libcoap) client(arguments ...string) string {
	out, _ := exec.CommandContext(s.t.Context(), "coap-client-openssl", append([]string{"-B", "2"}, arguments...)...).CombinedOutput()
	return string(out)
}

func (s *libcoap) put(path, body string, arguments ...string) {
	s.t.Helper()
	devicetest.Eventually(s.t, func() error {
		s.client(append(arguments, "-m", "put", "-e", body, s.plain+path)...)
		if got := s.client(s.plain + path); strings.TrimSpace(got) != body {
			return fmt.Errorf("%s is %q", path, got)
		}
		return nil
	})
}

const roomProfile = `kind: coap
points:
  temperature: {resource: /temp, writable: true, max: 30}
  humidity: {resource: /room, path: $.rh, scale: 0.1, writable: true, payload: '{"rh":${json}}'}
  omitted: {resource: /room, path: $.other}
  missing: {resource: /missing}
  binary: {resource: /cbor}
  log: {resource: /example_data, type: string, writable: true}
  fixed: {resource: /, type: string, writable: true}
`

func TestHeavyLibcoap(t *testing.T) {
	needs.Time(t)
	s := startServer(t, "-k", "sesame")
	driver := Driver{devicetest.Profile(t, Check, roomProfile)}
	devicetest.Run(t, driver, devices.Settings{"url": model.String(s.plain), "observe": model.Bool(false)})
	long := strings.Repeat("x", 3000) // needs block-wise transfer
	s.put("/room", `{"rh":455,"note":"`+long+`"}`)
	s.put("/cbor", "1", "-t", "60")

	// After its first poll this device learns of changes only by notifications.
	observer := devicetest.Start(t, driver, "url="+s.secure, "psk_identity=banyan", "psk=hex:736573616d65", "resources=/temp, /room", "poll_interval=720h", "timeout=1m")
	devicetest.Await(t, observer.Recorder, "temp:value 21.5 good", "room:note "+long+" good", "observed 2")
	s.put("/temp", "22,5")
	devicetest.Await(t, observer.Recorder, "temp:value 22.5 good")
	long += "y"
	s.put("/room", `{"rh":455,"note":"`+long+`"}`)
	devicetest.Await(t, observer.Recorder, "room:note "+long+" good")
	listed, err := observer.Manager.Call(t.Context(), observer.ID, "browse", nil)
	if err != nil || !strings.Contains(string(listed[0].Value.JSON()), `"/room"`) {
		t.Errorf("browse: %v, %v", listed, err)
	}

	room := devicetest.Start(t, driver, "url="+s.secure, "psk_identity=banyan", "psk=sesame", "profile=room", "poll_interval=720h", "timeout=1m")
	devicetest.Await(t, room.Recorder, "humidity 45.5 good", "omitted - bad/not-supported", "missing - bad/not-supported", "binary - bad/device-error",
		"unreadable content format 60", "state ok")
	for _, c := range []struct {
		point string
		value model.Value
		want  string
	}{{"humidity", model.Float64(50), "<nil>"}, {"temperature", model.Float64(31), "outside of"}, {"fixed", model.String("x"), "4.05"}} {
		if err := room.Manager.Write(t.Context(), room.ID, c.point, c.value); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v, want %s", c.point, err, c.want)
		}
	}
	devicetest.Await(t, observer.Recorder, "room:rh 500 good", "room:note "+long+" bad/not-supported")

	if err := room.Manager.Write(t.Context(), room.ID, "log", model.String(long)); err != nil {
		t.Error(err)
	}
	devicetest.Await(t, room.Recorder, "log "+long+" good")

	wrong := devicetest.Start(t, driver, "url="+s.secure, "psk_identity=banyan", "psk=other", "resources=/temp", "timeout=1s")
	devicetest.Await(t, wrong.Recorder, "last_error the DTLS handshake")

	// A restarted device has forgotten its observers.
	plain := devicetest.Start(t, driver, "url="+s.plain, "resources=/temp", "poll_interval=720h", "timeout=1m")
	devicetest.Await(t, plain.Recorder, "observed 1")
	s.kill()
	s.start()
	devicetest.Eventually(t, func() error { _, err := plain.Manager.PollNow(t.Context(), plain.ID); return err })
	s.put("/temp", "19")
	devicetest.Await(t, plain.Recorder, "temp:value 19 good")
	s.kill()
	_, _ = plain.Manager.PollNow(t.Context(), plain.ID)
	devicetest.Await(t, plain.Recorder, "state no-response", "temp:value 19 bad/no-response")
}

func TestHeavyBrokenPeer(t *testing.T) {
	needs.Time(t)
	s := startServer(t, "-k", "sesame")
	s.put("/room", `{"rh":455}`)
	peer := devicetest.Peer{Network: "udp", Address: strings.TrimPrefix(s.plain, "coap://")}
	settings := devices.Settings{"url": model.String(s.plain), "observe": model.Bool(true), "resources": model.String("/room, /example_data")}
	devicetest.RunWithBrokenPeer(t, Driver{}, peer, settings)
}

func TestHeavyLibcoapCertificates(t *testing.T) {
	needs.Time(t)
	authority, file := devicetest.NewAuthority(t), filepath.Join(t.TempDir(), "server.pem")
	certificate, key := authority.Issue(time.Now().Add(-time.Hour), time.Now().Add(time.Hour), "127.0.0.1")
	if err := os.WriteFile(file, []byte(certificate+key), 0o600); err != nil {
		t.Fatal(err)
	}
	s := startServer(t, "-c", file, "-n")
	for ca, want := range map[string]string{authority.PEM: "temp:value 21.5 good", devicetest.NewAuthority(t).PEM: "last_error certificate"} {
		devicetest.Await(t, devicetest.Start(t, Driver{}, "url="+s.secure, "ca="+ca, "resources=/temp", "poll_interval=200ms").Recorder, want)
	}
}

// libcoap has NSTART=1: it sends blocks, but no other notification, while one is unacknowledged.
func TestHeavyLibcoapWaitsForTheDisk(t *testing.T) {
	needs.Time(t)
	s := startServer(t, "-k", "sesame")
	for _, settings := range [][]string{{"url=" + s.plain}, {"url=" + s.secure, "psk_identity=banyan", "psk=sesame"}} {
		s.put("/room", "empty")
		s.put("/temp", "1")
		r := devicetest.Start(t, Driver{}, append(settings, "resources=/temp, /room", "poll_interval=720h", "timeout=1m")...).Recorder
		devicetest.Await(t, r, "observed 2")

		resume := r.Stall()
		long := strings.Repeat("x", 3000)
		s.put("/room", long)
		devicetest.Await(t, r, "room:value "+long+" good")
		s.put("/temp", "2")
		devicetest.Await(t, r, "temp:value 1 good")

		resume()
		devicetest.Await(t, r, "temp:value 2 good")
	}
}
