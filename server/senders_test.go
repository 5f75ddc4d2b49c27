package server

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices/push"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/events/ingest"
)

// sendAs posts a body, and returns the status and the answer. headers are names and values.
func (r *running) sendAs(authorization, target, body string, headers ...string) (string, http.Header) {
	r.t.Helper()
	request, _ := http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url()+target, strings.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Authorization", authorization)
	for pair := range slices.Chunk(headers, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	response, err := r.client.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, " ", string(answer)), response.Header
}

func (r *running) senderToken(user, name string, terms ...string) string {
	return r.ok(r.token, "call /users/"+user+":create_token", append(terms, "name="+name)...)["token"]
}

// awaitSenderAlerts waits for exactly one alert that begins with each text, and returns their IDs.
func (r *running) awaitSenderAlerts(want ...string) (ids []string) {
	r.t.Helper()
	var got []string
	slices.Sort(want)
	r.eventually(func() string { return "the alerts are\n" + strings.Join(got, "\n") }, func() bool {
		got, ids = nil, nil
		for _, a := range r.alerts.Open() {
			if a.Active && a.Definition.Base() == "sender-problem" {
				got, ids = append(got, fmt.Sprintf("%s %s: %s", a.Severity, a.Path, a.Message)), append(ids, a.ID)
			}
		}
		slices.Sort(got)
		return slices.EqualFunc(got, want, strings.HasPrefix)
	})
	return ids
}

func TestRefusedSendersRaiseOneAlertEach(t *testing.T) {
	needs.Program(t, "mosquitto_pub")
	t.Parallel()
	const jobKey = "abcdefghijklmnopqrstuvwxyz0123"
	n := startSignInNode(t, nil)
	broker := porttest.Reserve(t)
	n.ok(n.token, "create /metrics/default metrics-receiver", "max_series=2")
	n.sendAs("Bearer "+n.token, "/write", "disk used=1,free=1")
	n.sendAs("Bearer "+n.token, "/write", "disk left_out=1")
	n.until("/metrics/default:left_out", "1")
	n.ok(n.token, "create /devices/meter push")
	n.ok(n.token, "create /devices/cron push", push.SettingKeyHash+"="+push.HashKey(jobKey))
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+broker)
	n.until("/devices/broker:state", "ok")
	n.user("viewer", rule("/**", model.RightView))

	var rounds []func()
	var want []string
	refused := func(at, name, cause string) {
		want = append(want, fmt.Sprintf("error %s: the data from the sender %q is not accepted: %s", at, name, cause))
	}
	posts := func(token, target, body string, headers ...string) {
		rounds = append(rounds, func() { n.sendAs("Bearer "+token, target, body, headers...) })
	}
	publishes := func(password string) {
		_, port, _ := net.SplitHostPort(broker)
		rounds = append(rounds, func() {
			_ = exec.CommandContext(t.Context(), "mosquitto_pub", "-h", "127.0.0.1", "-p", port, "-V", "5", "-q", "1", "-u", "plug", "-P", password, "-t", "a/b", "-m", "7").Run()
		})
	}

	const frame = "\x00\x00\x00\x00\x01\xff"
	for _, c := range []struct{ name, target, media, body, at, cause string }{
		{"events", "/v1/events", "image/png", "x", "/events", "the body is not of a type"},
		{"logs", ingest.GRPCPath, "application/grpc", frame, "/events", ""},
		{"rpc", "/banyan.api.v1.EventService/Append", "application/json", `{"path":"/devices/meter"}`, "/devices/meter", "0 events"},
		{"prometheus", "/prometheus/api/v1/write", "application/x-protobuf", "\xff", "/metrics/default", "the body is not in"},
		{"otlp", "/v1/metrics?path=/metrics/typo", "application/x-protobuf", "", "/system", "push metrics /metrics/typo"},
		{"grpc", "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export", "application/grpc", frame, "/metrics/default", ""},
		{"wrong URL", "/api/v1/write", "application/x-protobuf", "x", "/system", `the node has no route "/api/v1/write"`},
		{"path twice", "/v1/logs/v1/logs", "application/x-protobuf", "x", "/system", `the node has no route "/v1/logs/v1/…"`},
		{"no path", "/", "application/x-protobuf", "x", "/system", `the node has no route "/"`},
		{"influx", "/write", "text/plain", "cpu", "/metrics/default", "unable to parse line 1"},
		{"push", "/v1/push?path=/devices/meter", "text/plain", strings.Repeat("1", 300<<10), "/devices/meter", "the message is larger"},
		{"alertmanager", "/v1/alertmanager", "application/json", "x", "/alerts/external", ""},
	} {
		posts(n.senderToken("admin", c.name), c.target, c.body, "Content-Type", c.media)
		refused(c.at, c.name, c.cause)
	}
	posts(n.senderToken("viewer", "no right"), "/v1/push?path=/devices/meter", "1")
	refused("/system", "no right", "")
	posts(n.senderToken("admin", "moved", "from=192.0.2.0/24"), "/v1/events", "{}")
	refused("/events", "moved", "its token may not be used from 127.0.0.1")
	publishes(n.senderToken("viewer", "mqtt"))
	refused("/devices/broker", "mqtt", "viewer needs operate")
	n.ok(n.token, "call /users/admin:create_login", "broker=/devices/broker", "name=plug", "password=secret", "lifetime=1m")
	publishes("secret")
	refused("/devices/broker", "MQTT login plug at broker", "its token has expired")
	posts("", "/v1/job/devices/cron?key="+jobKey+"&exitcode=1", "")
	posts(n.senderToken("admin", "texts"), "/write", `disk used=1,state="ok"`)
	posts(n.senderToken("admin", "odd lines"), "/v1/events", "{\"message\":\"fine\"}\n{broken\n")
	want = append(want, `warning /events: some data from the sender "odd lines" is not accepted: `)
	want = append(want, "error /devices/cron: the data sent to cron is not accepted: a job URL takes only",
		`warning /metrics/default: some data from the sender "texts" is not accepted: the field "disk_state" is a text`)

	// These raise nothing.
	posts(n.senderToken("admin", "good"), "/v1/events", `{"message":"fine"}`)
	posts(n.senderToken("admin", "docker"), "/write", `docker_container_health health_status="healthy"`)
	posts(n.senderToken("admin", "traces"), "/v1/traces", "{}")
	posts(n.senderToken("admin", "guessed")+"x", "/v1/events", "x")
	posts(n.senderToken("admin", "in history-left-out"), "/write", "many a=1,b=1,c=1")
	posts(n.token, "/v1/events", "x")
	posts("", "/v1/job/devices/meter?key=x"+jobKey, "")
	publishes("wrong")

	for range 3 {
		n.ahead.Add(int64(time.Minute))
		for _, send := range rounds {
			send()
		}
	}
	n.awaitSenderAlerts(want...)
	n.ahead.Add(int64(20 * time.Minute))
	n.awaitSenderAlerts()
}

func TestATokenInUseIsReportedBeforeItExpires(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	short := n.ok(n.token, "call /users/admin:create_token", "name=short", "lifetime=6h")
	long, reader := n.senderToken("admin", "long", "lifetime=7h"), n.senderToken("admin", "reader", "lifetime=6h")
	n.sendAs("Bearer "+n.senderToken("admin", "replaced", "lifetime=6h"), "/v1/events", `{"message":"x"}`)

	n.ahead.Store(int64(5*time.Hour + time.Minute))
	n.sendAs("Bearer "+long, "/v1/events", `{"message":"x"}`)
	n.sendAs("Bearer "+reader, "/prometheus/api/v1/query?query=1", "")
	n.sendAs("Bearer "+short["token"], "/v1/events", `{"message":"x"}`)
	first := n.awaitSenderAlerts(`warning /events: the token of the sender "short" expires on `)

	rules := func(selector string) string {
		answer, _ := n.sendAs("Bearer "+reader, "/prometheus/api/v1/rules?match[]="+url.QueryEscape(selector), "")
		return answer
	}
	if !strings.Contains(rules(`{team=""}`), `"sender":"short"`) || strings.Contains(rules(`{team="a"}`), "short") {
		t.Error(rules(`{team=""}`), rules(`{team="a"}`))
	}

	n.restart()
	n.sendAs("Bearer "+short["token"], "/v1/events", `{"message":"x"}`)
	n.ahead.Add(int64(59 * time.Minute))
	answer, _ := n.sendAs("Bearer "+short["token"], "/v1/events", `{"message":"x"}`)
	if unknown, _ := n.sendAs("Bearer x", "/v1/events", "{}"); answer != unknown {
		t.Errorf("an expired token is answered with %q", answer)
	}
	if then := n.awaitSenderAlerts(`error /events: the data from the sender "short" is not accepted: its token has expired`); then[0] != first[0] {
		t.Error("it is a second alert")
	}

	n.restart()
	n.ok(n.token, "remove "+short["path"])
	n.awaitSenderAlerts()
}

func TestRefusedTrapsOfAMonitoredAgentRaiseAnAlert(t *testing.T) {
	needs.Program(t, "snmptrap")
	t.Parallel()
	n := startSignInNode(t, nil)
	n.ok(n.token, "create /devices/switch snmp", "address="+porttest.ReserveUDP(t), "enabled=false", "community=x")
	senders := map[string]string{"known": "127.0.0.1", "unknown": "127.0.0.2"}
	for name := range senders {
		n.ok(n.token, "create /devices/"+name+" snmptrap", "listen="+porttest.ReserveUDP(t), "communities=right", "poll_interval=100ms")
		n.until("/devices/"+name+":state", "ok")
	}

	known, _ := n.Tree().Lookup(model.MustPath("/devices/known"))
	for range 3 {
		n.ahead.Add(int64(time.Minute))
		since := n.now()
		for _, name := range []string{"unknown", "known"} {
			trap := exec.CommandContext(t.Context(), "snmptrap", "--clientaddr="+senders[name], "-v2c", "-cwrong", n.textAt("/devices/"+name+":address"), "1", "1.3.6.1.6.3.1.1.5.1")
			if out, err := trap.CombinedOutput(); err != nil {
				t.Fatal(err, string(out))
			}
		}
		n.eventually(func() string { return "the trap is not counted" }, func() bool { return n.auth.Senders.All()[known.ID].Last.After(since) })
	}
	n.until("/devices/unknown:refused", "3")
	n.awaitSenderAlerts("warning /devices/known: some data sent to known is not accepted: 127.0.0.1: its community")
	if all := n.auth.Senders.All(); len(all) != 1 {
		t.Errorf("an unknown client is tracked: %v", all)
	}
}

func TestUndecodableTextRaisesAnAlertUntilItsEncodingIsSet(t *testing.T) {
	t.Parallel()
	n := startSignInNode(t, nil)
	address := porttest.ReserveUDP(t)
	n.ok(n.token, "create /devices/logs syslog", "udp="+address, "poll_interval=100ms")
	n.until("/devices/logs:received", "0")
	sender, err := net.Dial("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Close()

	from := func(host string) func() {
		return func() { _, _ = sender.Write([]byte("<13>1 - " + host + " app - - - St\xf6rung")) } // the port may not be open yet
	}
	const alert = `warning /devices/logs: logs: text from %q cannot be decoded; check the setting sender_encodings`
	for _, host := range []string{"plc6", "plc7"} {
		n.keepLosing("/devices/logs", host, from(host))
		n.awaitSenderAlerts(fmt.Sprintf(alert, host))
	}

	n.ok(n.token, "set /devices/logs:sender_encodings", "plc7=windows-1252")
	n.awaitSenderAlerts()
	n.keepLosing("/devices/logs", "plc8", from("plc8"))
	n.awaitSenderAlerts(fmt.Sprintf(alert, "plc8"))

	n.restart()
	n.until("/devices/logs:received", "0")
	n.ok(n.token, "set /devices/logs:sender_encodings", "plc7=windows-1252, plc8=gbk")
	n.awaitSenderAlerts()
}

// keepLosing has a device note a loss whose cause contains a text, once a minute for three minutes.
func (n *signInNode) keepLosing(device, cause string, send func()) {
	n.t.Helper()
	c, _ := n.Tree().Lookup(model.MustPath(device))
	for range 3 {
		n.ahead.Add(int64(time.Minute))
		since := n.now()
		n.eventually(func() string { return "the message is not noted" }, func() bool {
			send()
			losses := n.auth.Senders.All()[c.ID].Losses
			return losses.Last.After(since) && strings.Contains(losses.Cause, cause)
		})
	}
}

func TestUndecodableMQTTMessageIsNotRefused(t *testing.T) {
	needs.Program(t, "mosquitto_pub")
	t.Parallel()
	n := startSignInNode(t, nil)
	address := porttest.Reserve(t)
	host, port, _ := net.SplitHostPort(address)
	n.ok(n.token, "create /devices/broker mqtt-broker", "listen="+address, "poll_interval=100ms")
	token := n.senderToken("admin", "plug")
	n.keepLosing("/devices/broker", "lab/a", func() {
		_ = exec.CommandContext(t.Context(), "mosquitto_pub", "-h", host, "-p", port, "-u", "plug", "-P", token, "-t", "lab/a", "-m", "{\"unit\":\"\xb0C\"}").Run()
	})
	const cause = `: text from "lab/a" cannot be decoded; check the setting encoding`
	n.awaitSenderAlerts("warning /devices/broker: broker" + cause)
	n.until("/devices/broker:unreadable", "0")

	n.ok(n.token, "set /devices/broker:encoding", "windows-1252")
	n.awaitSenderAlerts()
}

func TestTenantHasItsOwnSenderProblem(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startSignInNode(t, nil)
	c := &cloud{running: n.running, worker: n.running}
	acme, globex := c.addTenant("acme"), c.addTenant("globex")
	n.until(acme.home+"/alerts/sender-problem:enabled", "true")
	n.ok(acme.token, "create "+acme.home+"/devices/till simulator")
	till, _ := n.Tree().Lookup(model.MustPath(acme.home + "/devices/till"))
	admin, _ := n.Tree().Lookup(model.MustPath("/users/admin"))
	n.auth.Senders.Note(till.ID, senders.Outcome{To: till.Path, Cause: "its own cause", Partial: true, Command: true})
	n.auth.Senders.Note(admin.ID, senders.Outcome{To: till.Path, Cause: secretWord, Partial: true, Command: true})
	n.awaitSenderAlerts("warning "+till.Path.String()+": a command from", "warning "+till.Path.String()+": a command sent to till")

	for token, want := range map[string][2]int{n.token: {1, 1}, acme.token: {1, 0}, globex.token: {0, 0}} {
		list, _ := n.sendAs("Bearer "+token, "/banyan.api.v1.AlertService/ListAlerts", "{}")
		if got := [2]int{strings.Count(list, "its own cause"), strings.Count(list, secretWord)}; got != want || !strings.HasPrefix(list, "200") {
			t.Errorf("found %v, want %v, in %s", got, want, list)
		}
	}

	n.restart()
	n.ahead.Add(int64(2 * time.Hour))
	n.awaitSenderAlerts()
}
