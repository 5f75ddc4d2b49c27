package topologies

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// expectHTTP sends a request like "GET /v1/contact", checks the status and returns the body.
func (n *alertNetwork) expectHTTP(status int, place, line, body string) string {
	n.Helper()
	c := n.at(place)
	method, target, _ := strings.Cut(line, " ")
	request, err := http.NewRequestWithContext(n.Context(), method, c.url+target, strings.NewReader(body))
	n.must(err)
	response, err := c.http.Do(request)
	n.must(err)
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	n.must(err)
	if response.StatusCode != status {
		n.Errorf("%s as %s: %s %s, want %d", line, place, response.Status, text, status)
	}
	return string(text)
}

func TestOnCallAddressesArePrivate(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops"}, func(n *alertNetwork, r *toldReceiver) {
		n.expectHTTP(http.StatusOK, "outsider@berlin", "POST /v1/contact", `{"email": "private-x@example.com", "ntfy": ""}`)
		n.contains("for an administrator", n.expectHTTP(http.StatusOK, "berlin", "GET /v1/contact?user=outsider", ""), "private-x@", `"ntfy":""`)
		n.expectHTTP(http.StatusForbidden, "bob@berlin", "GET /v1/contact?user=outsider", "")
		n.expectHTTP(http.StatusForbidden, "bob@berlin", "POST /v1/contact?user=alice", `{"ntfy": "mine"}`)
		for _, bad := range []string{`{"roles": "admin"}`, `{"ntfy": "a,b"}`, `{"timezone": "Mars"}`, `[]`} {
			n.expectHTTP(http.StatusBadRequest, "bob@berlin", "POST /v1/contact", bad)
		}

		described, err := n.at("bob@berlin").Tree.Describe(n.Context(), &apiv1.DescribeRequest{Path: "/users/outsider"})
		n.must(err)
		if strings.Contains(fmt.Sprint(described, n.invoke("berlin", "/system", "audit")), "private-") {
			n.Error("an address is in the user's settings or in the audit log")
		}
		_, err = n.at("outsider@berlin").Tree.Set(n.Context(), &apiv1.SetRequest{Address: "/channels/push:url", Text: r.URL})
		n.contains("redirecting a personal channel", fmt.Sprint(err), "administer on /users")
	})
}

func TestOnCallFeed(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops"}, func(n *alertNetwork, _ *toldReceiver) {
		const links = " /v1/rota-feed?path=" + opsAtHQ
		issue := func() string {
			var issued struct{ Link string }
			n.must(json.Unmarshal([]byte(n.expectHTTP(http.StatusOK, "viewer@hq", "POST"+links, "")), &issued))
			return "GET " + issued.Link
		}
		time.Sleep(time.Second)
		n.expectHTTP(http.StatusNotFound, "outsider@berlin", "POST /v1/rota-feed?path=/rotas/ops", "")

		replaced, link := issue(), issue()
		n.contains("the feed", n.expectHTTP(http.StatusOK, "hq", link, ""), "DTEND:20260102T030600Z\r\nSUMMARY:alice on call")
		n.same("alice in bob's feed", strings.Contains(n.expectHTTP(http.StatusOK, "hq", link+"&only=bob", ""), "alice"), false)
		n.expectHTTP(http.StatusNotFound, "hq", replaced, "")
		n.expectHTTP(http.StatusNotFound, "hq", "GET /v1/rota.ics", "")
		n.expectHTTP(http.StatusOK, "viewer@hq", "DELETE"+links, "")
		n.expectHTTP(http.StatusNotFound, "hq", link, "")

		link = issue()
		n.Cut("berlin", "hq")
		time.Sleep(time.Minute)
		n.expectHTTP(http.StatusServiceUnavailable, "hq", link, "")
		n.set("hq", "/users/viewer:rules", noRules)
		n.expectHTTP(http.StatusNotFound, "hq", link, "")
	})
}

func TestOnCallSettingsAreChecked(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops"}, func(n *alertNetwork, _ *toldReceiver) {
		for setting, want := range map[string]string{
			"users=alice,bbo": `no user "bbo"`, "shift=5m": "cannot last", "start=monday": "not a date", "timezone=Local": "time zone",
			"holidays=02-30": "item 1", "layers=users,hours\nbob,never": "layer 1, hours", "layers=who\nbob": "who", "overrides=user\nbob": "overrides",
		} {
			name, text, _ := strings.Cut(setting, "=")
			_, err := n.at("berlin").Tree.Set(n.Context(), &apiv1.SetRequest{Address: "/rotas/ops:" + name, Text: text})
			n.contains(setting, fmt.Sprint(err), want)
		}
	})
}
