package server

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"

	"github.com/coder/websocket"
)

const pushToBoiler = "/v1/push?path=/devices/boiler"

// pushed posts a body as curl -d does, and expects an answer that starts with want.
func (r *running) pushed(target, token, body, want string) {
	r.t.Helper()
	request, _ := http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url()+target, strings.NewReader(body))
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := r.client.Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	if got := fmt.Sprint(response.StatusCode, " ", string(answer)); !strings.HasPrefix(got, want) {
		r.t.Errorf("%.60s to %s: %s, want %s", body, target, got, want)
	}
}

func (r *running) boilerHas(name, want string) {
	r.t.Helper()
	env := r.env()
	if got := env.Variable(model.MustPath("/devices/boiler/values"), name).String(); got != want {
		r.t.Errorf("%s is %s, want %s", name, got, want)
	}
}

func TestPushByHTTP(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	createFromText(t, n.Node, "/devices/boiler", "push")
	for _, a := range n.askers() {
		want := "204"
		switch {
		case !a.known:
			want = "401"
		case a.has < model.RightView:
			want = "404"
		case a.has < model.RightOperate:
			want = "403"
		}
		n.pushed(pushToBoiler, a.token, `{"a=b":1,"t":71.5}`, want)
	}
	n.boilerHas("t", "71.5")
	n.pushed(pushToBoiler, n.token, "mode=eco+plus&flow=3", "204")
	n.boilerHas("mode", "eco plus")
	n.boilerHas("t", "71.5")
	n.pushed(pushToBoiler, n.token, `{"t":"hot","flow":4}`, "400")
	n.boilerHas("flow", "4")
	n.pushed(pushToBoiler, n.token, "{\"flow\":5}\n{\"flow\":6}\n", "204")
	n.pushed(pushToBoiler, n.token, `{"flow":7} garbage`, "400")
	n.boilerHas("flow", "6")
	n.pushed(pushToBoiler, n.token, strings.Repeat("1", 256<<10+1), "413")
	n.pushed("/v1/push?path=/devices", n.token, "1", "404")
	n.pushed("/v1/push", n.token, "1", "400")
}

func TestPushThroughAMount(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	createFromText(t, site.Node, "/devices/boiler", "push")
	invitation := (&linkedNode{Node: hq.Node, t: t}).call("/links", "invite",
		textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/sites/site"))
	site.call("/links", links.FunctionJoin, textArgument("token", invitation["token"].Text()), textArgument("right", "operate"))
	above := &linkedNode{Node: hq.Node, t: t}
	above.waits("/sites/site/devices/boiler:state", func(s string) bool { return strings.Contains(s, "ok") })
	hq.pushed("/v1/push?path=/sites/site/devices/boiler", hq.token, `{"t":12.5}`, "204")
	above.waits("/sites/site/devices/boiler/values:t", func(s string) bool { return strings.Contains(s, "12.5") })
}

func TestPushByWebSocket(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	createFromText(t, n.Node, "/devices/boiler", "push")
	n.user("boiler", rule("/devices/boiler", model.RightOperate))
	token := n.login("boiler", "correct horse")
	transport := &http.Transport{TLSClientConfig: n.client.Transport.(*http.Transport).TLSClientConfig.Clone()}
	transport.TLSClientConfig.NextProtos = nil
	connect := func() *websocket.Conn {
		conn, _, err := websocket.Dial(t.Context(), n.url()+pushToBoiler+"&ack=true", &websocket.DialOptions{ //nolint:bodyclose // the library does
			HTTPClient: &http.Client{Transport: transport}, HTTPHeader: http.Header{"Authorization": {"Bearer " + token}, "Origin": {"file://"}},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.CloseNow() })
		return conn
	}
	exchange := func(conn *websocket.Conn, message, want string) {
		t.Helper()
		if message != "" {
			_ = conn.Write(t.Context(), websocket.MessageText, []byte(message)) // a failure shows in the answer
		}
		if _, answer, err := conn.Read(t.Context()); !strings.Contains(fmt.Sprint(string(answer), err), want) {
			t.Fatalf("%.40s: %s, %v; want %s", message, answer, err, want)
		}
	}
	first, second := connect(), connect()
	exchange(first, `{"t":1}`, `{"message":1}`)
	exchange(first, `{"t":`, `{"message":2,"error":`)
	exchange(first, `{"t":3}`, `{"message":3}`)
	n.must(setRequest("/users/boiler", auth.SettingRules, auth.RulesValue([]access.Rule{rule("/devices/boiler", model.RightView)})))
	exchange(first, `{"t":4}`, `"error":`)
	exchange(first, "", "StatusPolicyViolation")
	n.boilerHas("t", "3")
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/users/boiler")})
	exchange(second, "", "the token has ended")
}
