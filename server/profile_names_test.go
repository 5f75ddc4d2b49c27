package server

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/config"
)

// TestPointsKeepTheirNames gives each driver a profile with a point for every setting and variable
// that it did not have in the first release.
func TestPointsKeepTheirNames(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	drivers := map[string]struct{ target, point, added string }{
		"modbus":     {"address=127.0.0.1:1", "{register: 1}", "framing"},
		"mqtt":       {"url=mqtt://127.0.0.1:1", "{topic: a, type: float64}", "refused_filters"},
		"opcua":      {"url=opc.tcp://127.0.0.1:1", "{node: i=1}", "left_out"},
		"prometheus": {"url=http://127.0.0.1:1/", "{metric: a}", "client_key"},
		"snmp":       {"address=127.0.0.1:1", "{oid: 1.3.6.1.4.1.99999.1.0, type: int64}", "encoding"},
	}
	all, err := CheckingDrivers()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "site")
	made, err := Init(t.Context(), dir, "site", nil)
	if err == nil {
		err = os.MkdirAll(filepath.Join(dir, profilesFolder), 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
	points := map[string][]string{}
	write := func(kind, name string, names ...string) {
		text := "kind: " + kind + "\npoints:\n"
		for _, point := range names {
			text += fmt.Sprintf("  %s: %s\n", point, drivers[kind].point)
		}
		if err := os.WriteFile(filepath.Join(dir, profilesFolder, name+".yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, d := range all {
		reserver, yields := d.(devices.Reserver)
		if _, released := drivers[d.Schema().Kind]; !yields || !released {
			continue
		}
		var names []string
		for _, s := range d.Schema().Settings {
			names = append(names, s.Name)
		}
		for _, v := range d.Schema().Variables {
			names = append(names, v.Name)
		}
		points[d.Schema().Kind] = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(reserver.Reserved(), name) })
		write(d.Schema().Kind, "own-"+d.Schema().Kind, points[d.Schema().Kind]...)
	}
	write("modbus", "reserved", "unit")
	start := func() *running {
		return runNodeWith(t, dir, made.Password, func(cfg *config.Config) { cfg.Name, cfg.Drivers = "site", nil })
	}
	n := start()
	shaped := func(kind string) bool {
		c, _ := n.Tree().Lookup(model.MustPath("/devices/" + kind))
		return !slices.ContainsFunc(points[kind], func(name string) bool {
			at := c.Schema.VariableIndex(name)
			return at < 0 || c.Schema.Variables[at].Description != "" || c.Schema.SettingIndex(name) >= 0
		})
	}
	for kind, d := range drivers {
		if !slices.Contains(points[kind], d.added) {
			t.Errorf("%s has the points %v", kind, points[kind])
		}
		n.ok(n.token, "create /devices/"+kind+" "+kind, d.target, "profile=own-"+kind)
		n.eventually(func() string { return kind + ": " + n.textAt("/devices/"+kind+":last_error") }, func() bool { return shaped(kind) })
		n.ok(n.token, "set /devices/"+kind+":poll_interval", "1h")
	}
	n.refuses("rename the point", n.token, "create /devices/rtu modbus", "address=127.0.0.1:1", "profile=own-modbus", "framing=rtu")
	n.refuses("do not form a valid schema", n.token, "create /devices/unit modbus", "address=127.0.0.1:1", "profile=reserved")

	n.ok(n.token, "set /devices/prometheus:poll_interval", "100ms")
	waittest.Until(t, "the first scrape has ended", func() bool {
		_, there := n.Tree().Lookup(model.MustPath("/devices/prometheus/" + devices.SegmentScrapeTarget))
		return there
	})
	before := n.revisionsBelow("/devices")
	if err := n.stop(); err != nil {
		t.Fatal(err)
	}
	n = start()
	if after := n.revisionsBelow("/devices"); after != before || !shaped("modbus") {
		t.Errorf("a restart has changed the devices:\n%s\n%s", before, after)
	}
}
