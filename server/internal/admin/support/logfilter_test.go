package support

import (
	"testing"

	"banyan/access"
	"banyan/internal/logging"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

func TestWhatALinkReadsOfTheLog(t *testing.T) {
	s := New(Config{Env: controller.Env{Tree: tree.New(tree.Config{})}})
	for _, c := range []struct {
		component, key, value string
		shown                 bool
	}{
		{"", "id", "abc", true},
		{"", "user", "eva", false},
		{"devices", "path", "/devices/pump", true},
		{"devices", "path", "/tenants/acme/devices/pump", false},
		{"store.values", "error", "full", true},
		{"peering", "link", "hq", true},
		{"peering", "link", "partner", false},
		{"peering", "address", "10.0.0.1", false},
		{"history", "link", "partner", false},
		{"sso", "link", "hq", false},
		{"a-new-component", "a", "b", false},
	} {
		line := &logging.Line{Component: c.component, Fields: [][2]string{{c.key, c.value}}}
		if s.logFilterFor(access.Principal{Link: "hq"})(line) != c.shown || !s.logFilterFor(access.Principal{})(line) {
			t.Errorf("%+v is not so", c)
		}
	}
}
