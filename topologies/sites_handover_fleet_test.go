package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestAssignedDeviceIsNotHandedOver(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const pump, moved = "/north/sites/kiel/devices/pump", "/sites/laboe/devices/pump"
		const file = "file=contexts: {/devices/pump: {kind: simulator, settings: {poll_interval: 1m}}}"
		n.set("kiel", "/system:accept_fleet", "true")
		n.create("hq", "/fleet/base", "fleet-assignment", "sites=/north/sites/*", file)
		n.create("hq", "/fleet/paused", "fleet-assignment", "sites=/north/sites/*", "enabled=false", file)
		n.create("berlin", "/devices/pump", "simulator", "poll_interval=1m")
		n.create("kiel", "/devices/own", "simulator", "poll_interval=1m")
		n.set("hq", "/users/kiel:rules", "pattern,right\n/north/**,configure\n/sites/**,configure")
		time.Sleep(time.Minute)

		refusal := func(place, path string, dryRun bool) string {
			_, err := n.sites(place).HandOver(n.Context(), &apiv1.HandOverRequest{Path: path, To: moved, DryRun: dryRun})
			return fmt.Sprint(err)
		}
		for _, dryRun := range []bool{true, false} {
			n.contains("the refusal", refusal("hq", pump, dryRun), "the fleet assignment /fleet/base contains it", "take the device out")
		}
		confined := refusal("kiel@hq", pump, false)
		n.contains("the refusal for a confined user", confined, "a fleet assignment contains it")
		n.same("it names the assignment", strings.Contains(confined, "base"), false)
		n.same("the new device exists", n.exists("laboe", "/devices/pump"), false)
		n.same("the refusal of a device that it lacks", refusal("hq", "/north/sites/kiel/devices/own", true), "<nil>")
		n.same("the refusal at a site that accepts no assignments", refusal("hq", "/north/sites/berlin/devices/pump", true), "<nil>")

		n.set("hq", "/fleet/base:file", "contexts: {}")
		n.handOver("hq", &apiv1.HandOverRequest{Path: pump, To: moved})
		time.Sleep(time.Minute)
		n.same("the old device exists", n.exists("kiel", "/devices/pump"), false)
	})
}
