package tenantpath

import (
	"strings"
	"testing"

	"banyan/model"
)

var acme = model.MustPath("/tenants/acme")

// In these texts, ~ marks where the home belongs.
var resolved = []string{
	"~/devices/*:speed", "~/channels/noc, ~/rotas/ops", "15m ~/rotas/ops:next,1h ~/users/acme.ann", "~/hall/plan", "~/*/pump", "/**, ~/sites/*",
	"set ~/devices/pump:setpoint 0", "call ~/devices/pump:load file=/etc/recipe", "Read /var/log => set ~/devices/pump:on false",
	`path == "~/devices/web" && fields.url == "/devices/list"`, `path.below("~/hall") && !message.contains("/devices")`,
	`sum(power{path=~"~/devices/a.*|~/devices/b"}) / 1000`, `power = sum(values("~/devices/*:power"))/2`,
	`[{"type": "plan", "path": "~/plans/hall", "unit": "/s", "addresses": ["~/devices/a:x", "${pump}/motor:x"], "query": "x{path=\"~/devices/a\"}"}]`,

	"", "/", "/**", "/**/alerts/hot", "/*/acme/devices/*:x", "/tenants/globex/devices/*:x", "/tenants/acme2/devices", "/workers/w1/devices/*:x",
	"set {path}/motor:on false", `fields.path == "/var"`, `value in ["/a", "/b"]`, "https://example.com/devices", `x{path=~".*/devices/.*"}`,
}

func TestResolve(t *testing.T) {
	for _, text := range resolved {
		want := strings.ReplaceAll(text, "~/", "/tenants/acme/")
		for _, written := range []string{"/", "/tenants/acme/", "/workers/w1/tenants/acme/", "/regions/eu/workers/w1/tenants/acme/"} {
			given := strings.ReplaceAll(text, "~/", written)
			if got := Resolve(model.String(given), acme).Text(); got != want {
				t.Errorf("%s became %s, want %s", given, got, want)
			}
		}
	}
}

func TestResolveAtFrontNode(t *testing.T) {
	want := model.Ref(model.Address{Path: model.MustPath("/workers/w1/tenants/acme/devices/gw")})
	for _, given := range []string{"/devices/gw", "/tenants/acme/devices/gw", "/workers/w1/tenants/acme/devices/gw"} {
		if got := Resolve(model.Ref(model.Address{Path: model.MustPath(given)}), model.MustPath("/workers/w1/tenants/acme")); !got.Equal(want) {
			t.Errorf("%s became %s", given, got)
		}
	}
}

func TestHomeOf(t *testing.T) {
	for path, want := range map[string]string{
		"/tenants/acme/alerts/hot": "/tenants/acme", "/workers/w1/tenants/acme/routes/all": "/workers/w1/tenants/acme",
		"/tenants/acme": "/", "/alerts/hot": "/", "/tenants/acme/sites/plant/alerts/hot": "/",
	} {
		if got, found := HomeOf(model.MustPath(path)); got.String() != want || found == got.IsRoot() {
			t.Errorf("the home of %s is %s, want %s", path, got, want)
		}
	}
}

func TestShorten(t *testing.T) {
	const rest = " in /tenants/acme, unlike /tenants/acme2/devices/a; see https://wiki.example.com/tenants/acme/pump"
	if got := Shorten("/tenants/acme/devices/pump:speed is 91"+rest, acme); got != "/devices/pump:speed is 91"+rest {
		t.Error(got)
	}
}

func FuzzResolve(f *testing.F) {
	for _, text := range resolved {
		f.Add(strings.ReplaceAll(text, "~/", "/"))
	}
	f.Fuzz(func(t *testing.T, text string) {
		once := Resolve(model.String(text), acme)
		if twice := Resolve(once, acme); !twice.Equal(once) {
			t.Errorf("%q became %q, and then %q", text, once.Text(), twice.Text())
		}
	})
}
