package server

import (
	"net"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestListeningEverywhere checks that an invitation from a node that listens on all interfaces
// contains a reachable address without one being configured.
func TestListeningEverywhere(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	hq.stop()
	hq.startAt("hq", "0.0.0.0:0")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/links/berlin:state", is("up good"))

	hq.must(setRequest("/system", controller.SettingHosts, model.String("localhost,::1,hq.example.org,192.0.2.7")))
	_, port, _ := net.SplitHostPort(hq.LinksAddress())
	token, err := pki.ParseToken(hq.call("/links", "invite", textArgument("name", "other"), textArgument("role", "consumer"), textArgument("mount", "/other"))["token"].Text())
	if err != nil || !strings.HasPrefix(strings.Join(token.Addresses, " ")+" ", "hq.example.org:"+port+" 192.0.2.7:"+port+" ") {
		t.Errorf("an invitation names %q (%v)", token.Addresses, err)
	}
	for _, nowhere := range []string{"0.0.0.0:7443", "[::]:7443", ":7443"} {
		if _, err := hq.execute(router.Request{Op: controller.OpCall, Path: controller.LinksPath, Name: "invite", Arguments: []model.Argument{
			textArgument("name", "third"), textArgument("role", "consumer"), textArgument("addresses", nowhere),
		}}); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%s: %v", nowhere, err)
		}
	}
}
