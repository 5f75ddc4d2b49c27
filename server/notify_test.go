package server

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

func TestAlertmanagerWebhookNeedsOperate(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("viewer", rule("/**", model.RightView))
	n.user("sender", rule("/alerts/external", model.RightOperate))
	viewer, sender := n.login("viewer", "correct horse"), n.login("sender", "correct horse")
	const firing = `{"version":"4","alerts":[{"status":"firing","labels":{"alertname":"Hot"},"fingerprint":"ab"}]}`
	for _, test := range []struct {
		token, query, body string
		want, alerts       int
	}{
		{"", "", firing, http.StatusUnauthorized, 0},
		{viewer, "", firing, http.StatusForbidden, 0},
		{sender, "?path=/devices", firing, http.StatusNotFound, 0},
		{sender, "?expire=soon", firing, http.StatusBadRequest, 0},
		{sender, "", `[]`, http.StatusBadRequest, 0},
		{sender, "", firing, http.StatusOK, 1},
		{sender, "", firing, http.StatusOK, 1},
		{sender, "", strings.Replace(firing, "firing", "resolved", 1), http.StatusOK, 0},
	} {
		if status, body := n.post("/v1/alertmanager"+test.query, test.token, test.body); status != test.want || len(n.alerts.Open()) != test.alerts {
			t.Errorf("%+v: got %d %s and %d alerts", test, status, body, len(n.alerts.Open()))
		}
	}
}

func TestRouteNeedsAChannelThatItsAuthorMayOperate(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	receiver := httptest.NewServer(http.NotFoundHandler())
	defer receiver.Close()
	for _, name := range []string{"mine", "seen", "hidden"} {
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/channels/" + name), Kind: "webhook", Arguments: []model.Argument{textArgument("url", receiver.URL)}})
	}
	bob := n.user("bob", rule("/routes/**", model.RightConfigure), rule("/channels/mine", model.RightOperate), rule("/channels/seen", model.RightView))
	for channel, want := range map[string]string{
		"/channels/hidden": "there is no channel", "/channels/absent": "there is no channel", "/channels/seen": "operate is needed", "/routes": "of kind folder", "/channels/mine": "",
	} {
		_, err := n.execute(bob, router.Request{Op: controller.OpCreate, Path: model.MustPath("/routes/to-" + model.MustPath(channel).Base()), Kind: "route", Arguments: []model.Argument{textArgument("channel", channel)}})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", channel, err, want)
		}
	}
}
