package server

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

func TestConsumerLiftsLimitsOfBACnetUnlessTheSiteIsStrict(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	createFromText(t, site.Node, "/devices/ahu", "bacnet", "address=127.0.0.1:1", "instance=1", "enabled=false")
	linkUp(site, hq, "site", "/site", "configure")
	path := model.MustPath("/site/devices/ahu")
	hq.until("the device is mounted", func() bool {
		_, exists := hq.env().Tree.Lookup(path)
		return exists
	})

	set := func(value model.Value, allowed bool) {
		t.Helper()
		_, err := hq.router.Execute(t.Context(), administrator, router.Request{Op: controller.OpSet, Path: path, Name: "strict_commands", Value: value})
		if (err == nil) != allowed || err != nil && model.KindOf(err) != model.KindDenied {
			t.Errorf("setting it to %q gives %v", value, err)
		}
	}
	set(model.Bool(false), true)
	set(model.Value{}, true)
	set(model.Bool(true), false)

	site.set("/devices/ahu", "strict_commands", model.Bool(true))
	set(model.Bool(false), false)
	set(model.Value{}, false)
}
