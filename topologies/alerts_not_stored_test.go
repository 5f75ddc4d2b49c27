package topologies

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server"
)

// narrowTiers has three consumers of north: one gets all, one only berlin's pump without its alerts, and one nothing of berlin.
const narrowTiers = `
network: narrow
nodes:
  hq: {}
  vendor: {}
  other: {}
  north: {}
  berlin: {devices: {/devices/pump: {kind: simulator, poll_interval: 2s, points: 0}}}
links:
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/devices/**"]}, mount: /berlin}
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /north}
  - {provider: north, consumer: vendor, dials: provider, export: {paths: ["/berlin/devices/**"], related: false}, mount: /north}
  - {provider: north, consumer: other, dials: provider, export: {paths: ["/system"]}, mount: /north}
`

// withSmallDisk runs f in narrowTiers. filler is a file on berlin's disk.
func withSmallDisk(t *testing.T, f func(n *alertNetwork, filler string)) {
	disk := filepath.Join(t.TempDir(), "berlin")
	noError(t, os.Mkdir(disk, 0o700))
	needs.Root(t)
	noError(t, syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=128m,mode=700"))
	defer func() { noError(t, syscall.Unmount(disk, syscall.MNT_DETACH)) }()

	drivers, err := server.CheckingDrivers()
	noError(t, err)
	topology, err := Check("narrow.yaml", []byte(narrowTiers), drivers)
	noError(t, err)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)))
		s, err := Start(t.Context(), topology, Options{Dir: filepath.Dir(disk)})
		noError(t, err)
		w := &faultWatch{alertNetwork: &alertNetwork{t, s, map[string]*Client{}}}
		defer w.close()
		f(w.alertNetwork, filepath.Join(disk, "filler"))
	})
}

func (n *alertNetwork) statusOfBerlin(place string) string {
	n.Helper()
	c := n.at(place)
	status, err := apiv1connect.NewStatusServiceClient(c.http, c.url).Status(n.Context(), &apiv1.StatusRequest{})
	n.must(err)
	for _, site := range status.GetSites() {
		if site.GetName() == "berlin" {
			return site.GetStatus()
		}
	}
	return ""
}

func TestHeavyNodeThatCannotStoreAlertsIsReportedAbove(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r, own := newTold(t), newTold(t)
	withSmallDisk(t, func(n *alertNetwork, filler string) {
		const mute = "berlin cannot store alerts: check its disk"
		n.create("vendor", "/channels/ops", "webhook", "url="+r.URL)
		n.create("vendor", "/routes/ops", "route", "channel=/channels/ops", "paths=/north/berlin/devices")
		n.create("berlin", "/channels/ops", "webhook", "url="+own.URL)
		n.create("berlin", "/routes/ops", "route", "channel=/channels/ops", "paths=/devices")
		n.create("berlin", "/alerts/wet", "alert", "watch=/devices/pump:polls", "when=value > 10")
		fillFor := func(seconds int) {
			file, err := os.OpenFile(filler, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
			n.must(err)
			defer file.Close()
			block := strings.Repeat("x", 1<<20)
			for range seconds {
				for err = nil; err == nil; {
					_, err = file.WriteString(block)
				}
				time.Sleep(time.Second)
			}
		}

		fillFor(50)
		r.expect(n, 0, "raised "+mute)
		n.same("pages by the node itself", own.count("raised "+mute), 1)
		for _, place := range []string{"berlin", "north", "hq", "vendor"} {
			n.same("the status at "+place, n.statusOfBerlin(place), "critical")
		}
		n.expect(0, "hq", mute)
		n.expect(0, "other")

		n.Cut("berlin", "north")
		n.restart("north")
		fillFor(60)
		n.same("recoveries while the site is unreachable", r.count("resolved berlin cannot"), 0)

		n.must(os.Remove(filler))
		n.Heal("berlin", "north")
		time.Sleep(2 * time.Minute)
		n.same("recoveries", r.count("resolved berlin cannot"), 1)
		n.same("recoveries by the node itself", own.count("resolved berlin cannot"), 1)
		n.same("the status", n.statusOfBerlin("vendor"), "ok")
	})
}
