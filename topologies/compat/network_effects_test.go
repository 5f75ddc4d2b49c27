package compat

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"
)

// The senders at the site.
const (
	scale   = "/devices/scale"   // sends several weights with one time
	counter = "/devices/counter" // pads its numbers with zeros
)

// receivers is the webhooks and chats of a network, told apart by the path of their URL.
type receivers struct {
	mu     sync.Mutex // guards bodies
	bodies map[string][]string
}

func (r *receivers) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	body, _ := io.ReadAll(request.Body) // one that is cut off is sent again
	r.mu.Lock()
	defer r.mu.Unlock()
	name := strings.TrimPrefix(request.URL.Path, "/")
	r.bodies[name] = append(r.bodies[name], string(body))
	fmt.Fprint(w, "ok")
}

// count returns how many messages to a receiver have a text.
func (r *receivers) count(receiver, text string) (count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, body := range r.bodies[receiver] {
		if strings.Contains(body, text) {
			count++
		}
	}
	return count
}

func (net *network) awaitPages(receiver, text string, want int) {
	net.t.Helper()
	eventually(net.t, func() error {
		if got := net.receivers.count(receiver, text); got < want {
			return fmt.Errorf("%s has %d messages about %s, want %d", receiver, got, text, want)
		}
		return nil
	})
}

var rounds = []string{"before", "after"}

// addSendersAndRoutes adds all that the rounds use, so that the upgraded network needs no new setting.
func (net *network) addSendersAndRoutes() {
	net.receivers = &receivers{bodies: map[string][]string{}}
	server := httptest.NewServer(net.receivers)
	net.t.Cleanup(server.Close)
	hq, site := net.hq, net.site

	site.cli("create", "/profiles/scale", "device-profile", "source=kind: push\noptions: {time: $.ts}\npoints:\n  weight: {path: $.v, unit: kg}\n")
	site.cli("create", scale, "push", "profile=scale")
	site.cli("create", counter, "push")
	for _, round := range rounds {
		site.cli("create", "/devices/boiler-"+round, "push")
	}
	site.cli("create", "/alerts/hot", "alert", "watch=/devices/*/values:temperature", "when=value > 80", "severity=error")
	hq.cli("create", "/alerts/door", "alert", "log=event", `when=message == "open"`, "message={source}", "severity=error")

	quick := []string{"definitions=/**/alerts/hot,/**/alerts/door", "group_wait=0s", "group_interval=1s", "unknown_after=0s"}
	hq.cli("create", "/channels/hook", "webhook", "url="+server.URL+"/hook")
	hq.cli("create", "/channels/chat", "webhook", "preset=slack", "secret_url="+server.URL+"/chat")
	hq.cli(append([]string{"create", "/routes/ops", "route", "channel=/channels/hook,/channels/chat"}, quick...)...)
	site.cli("create", "/channels/local", "webhook", "url="+server.URL+"/local")
	site.cli(append([]string{"create", "/routes/local", "route", "channel=/channels/local"}, quick...)...)

	// A route by someone who has left stays stopped.
	hq.cli("create", "/channels/old", "webhook", "url="+server.URL+"/old")
	hq.login("leaver", hq.cli("users", "add", "leaver", "--right", "administer", "--pattern", "/**"), "--name", "leaver")
	hq.cli(append([]string{"--profile", "leaver", "create", "/routes/old", "route", "channel=/channels/old"}, quick...)...)
	hq.login("default", hq.password, "--name", "admin")
	hq.cli("--profile", "default", "remove", "/users/leaver")
}

// exercise sends the readings and causes the faults of one round. It returns what each receiver was sent.
func (net *network) exercise(round string) map[string]string {
	sender := net.site.newSender()
	began := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(began))
	for weight := 1; weight <= 5; weight++ {
		sender.push(scale, fmt.Sprintf(`{"ts":%d,"v":%d}`, began.Unix(), weight))
	}
	for _, count := range []string{"12", "08", "13"} {
		sender.push(counter, count)
	}

	boiler, door := "boiler-"+round, "door-"+round
	for i, temperature := range []int{90, 20, 90, 20, 90, 20, 90, 20} {
		sender.push("/devices/"+boiler, fmt.Sprintf(`{"temperature":%d}`, temperature))
		net.awaitPages("hook", boiler, i+1)
		net.awaitPages("local", boiler, i+1)
	}
	net.site.cli("events", "append", pump, "open", "--source", door, "--severity", "error")
	net.awaitPages("hook", door, 1)
	net.awaitPages("chat", door, 1) // so it has all that came before
	if net.receivers.count("old", boiler) > 0 {
		net.awaitPages("old", door, 1)
	}

	net.valuesSince(began, scale+":weight", "5")
	net.valuesSince(began, counter+"/values:value", "13")
	found := map[string]string{}
	for _, receiver := range []string{"hook", "chat", "local", "old"} {
		found[receiver+" boiler"] = fmt.Sprint(net.receivers.count(receiver, boiler))
		found[receiver+" door"] = fmt.Sprint(net.receivers.count(receiver, door))
	}
	net.t.Logf("%s, %s: %q", net.hq.version.name, round, found)
	return found
}

// valuesSince returns the good values of a variable of the site, as hq reads them, once it has the last.
func (net *network) valuesSince(began time.Time, address, last string) (values []string) {
	eventually(net.t, func() error {
		out := net.hq.cli("history", "/sites/site"+address, "--since", "2h", "--json")
		values = nil
		for _, sample := range goodSample.FindAllStringSubmatch(out, -1) {
			if at, _ := time.Parse(time.RFC3339Nano, strings.Split(sample[0], `"`)[3]); !at.Before(began) {
				values = append(values, sample[1])
			}
		}
		if !slices.Contains(values, last) {
			return fmt.Errorf("%s lacks %s:\n%s", address, last, out)
		}
		return nil
	})
	slices.Sort(values)
	return values
}

// sender pushes readings to a node.
type sender struct {
	*load
	to *member
}

func (n *node) newSender() sender {
	return sender{(&cluster{node: n}).newLoad(), &member{api: n.api}}
}

func (s sender) push(device, body string) {
	s.t.Helper()
	// A number that the release takes for an identifier is refused.
	if status := s.post(s.to, "/v1/push?path="+device, "", body); status != http.StatusNoContent && status != http.StatusBadRequest {
		s.t.Fatalf("pushing %s to %s: status %d", body, device, status)
	}
}
