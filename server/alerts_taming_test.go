package server

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// activeAlerts returns the subject and the message of each active alert of a definition, in order.
func (r *running) activeAlerts(definition string) (found []string) {
	for _, a := range r.alerts.Open() {
		if a.Active && a.Definition.String() == definition {
			found = append(found, a.Path.String()+" "+a.Message)
		}
	}
	slices.Sort(found)
	return found
}

func TestOneDeviceIsGivenLonger(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	defer broken.Close()
	n := startNode(t)
	isDown := func(name string) bool {
		return slices.ContainsFunc(n.activeAlerts("/alerts/device-down"), func(a string) bool { return strings.HasPrefix(a, "/devices/"+name+" ") })
	}

	n.ok(n.token, "set /alerts/device-down:delay", "0s")
	n.ok(n.token, "create /checks/longer check-override", "check=device-down", "target=/devices/flaky", "delay=1h")
	for _, name := range []string{"flaky", "shop"} {
		n.ok(n.token, "create /devices/"+name+" http", "url="+broken.URL, "poll_interval=1s")
	}
	waittest.Until(t, "the other site is down, and the list explains the wait", func() bool {
		listed := n.alerts.CheckStates(model.MustPath("/devices/flaky"))
		return isDown("shop") && slices.ContainsFunc(listed, func(s checks.State) bool { return s.Detail == "it counts after a delay of 1h0m0s" })
	})
	if isDown("flaky") {
		t.Fatal("the device with an hour's delay is down already")
	}

	if _, refused := n.command(n.token, "call /checks:set", "path=/devices/flaky", "check=availability", "enabled=false"); !strings.Contains(refused, "only the delay") {
		t.Errorf("switching device-down off gives %s", refused)
	}
	n.ok(n.token, "call /checks:unset", "path=/devices/flaky", "check=availability")
	waittest.Until(t, "the usual delay applies again", func() bool { return isDown("flaky") })
}

func TestAlertOnTheWordsOfASearch(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.ok(n.token, "create /alerts/disk alert", "log=event", `text=disk* "i/o error"`, "by=message")
	for _, message := range []string{"DISK sda: I/O  Error", "ramdisk: i/o error", "disk: i/o errors", "error i/o disk", "i/o error on diskette"} {
		if status, raw := n.post("/v1/events", n.token, `{"message":"`+message+`"}`); status != http.StatusOK {
			t.Fatalf("%d %s", status, raw)
		}
	}

	want := []string{"/events DISK sda: I/O  Error", "/events i/o error on diskette"}
	waittest.Until(t, "the last event is an alert", func() bool { return slices.Contains(n.activeAlerts("/alerts/disk"), want[1]) })
	if got := n.activeAlerts("/alerts/disk"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSiteOperatorSeesOwnRota(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	rule := func(pattern, right string, related bool) []model.Value {
		return []model.Value{model.String(pattern), model.String(right), model.Bool(related)}
	}
	columns := []model.Column{{Name: "pattern", Type: model.TypeString}, {Name: "right", Type: model.TypeString}, {Name: "related", Type: model.TypeBool}}
	site := rule("/devices/**", "operate", true)
	for name, rules := range map[string][][]model.Value{
		"operator": {site}, "other": {site}, "plain": {rule("/devices/**", "operate", false)}, "denied": {rule("/rotas/**", "none", false), site},
	} {
		table := model.TableValue(&model.Table{Columns: columns, Rows: rules})
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/" + name), Kind: controller.KindUser, Arguments: []model.Argument{{Name: "rules", Value: table}}})
	}
	n.ok(n.token, "create /rotas/site rota", "users=operator,plain,denied")
	n.ok(n.token, "create /rotas/centre rota", "users=admin")
	may := func(user, rota string, need model.Right) bool {
		entity := access.Entity{Path: model.MustPath(rota), Kind: "rota"}
		return n.router.Decider().Decide(access.Question{Principal: auth.Principal(user, "berlin"), Entity: entity, Need: need}).Allowed
	}

	if !may("operator", "/rotas/site", model.RightView) {
		t.Error("the operator does not see the rota that names them")
	}
	if may("operator", "/rotas/site", model.RightOperate) || may("operator", "/rotas/centre", model.RightView) {
		t.Error("the operator has more than a view of their own rota")
	}
	for _, user := range []string{"other", "plain", "denied"} {
		if may(user, "/rotas/site", model.RightView) {
			t.Errorf("%s sees the rota", user)
		}
	}

	// An override needs a user who can be reached. No route uses the channel, so nothing is sent.
	n.ok(n.token, "create /channels/phones webhook", "preset=ntfy", "url=https://ntfy.example/all", "personal=true")
	n.ok(n.token, "set /users/other:ntfy", "private-other")
	n.ok(n.token, "call /rotas/site:add_override", "user=other", "for=1h")
	n.ok(n.token, "set /rotas/site:users", "admin")
	if may("operator", "/rotas/site", model.RightView) || !may("other", "/rotas/site", model.RightView) {
		t.Error("the right does not follow the rota's users")
	}
}
