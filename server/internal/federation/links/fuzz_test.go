package links

import (
	"net"
	"slices"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

func FuzzMountInterval(f *testing.F) {
	for _, seed := range []string{"live", "never", "30s", "-1s", "1ns"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := readInterval(text)
		if err == nil && d != 0 && text != intervalNever && (d < minInterval || d > maxInterval) {
			t.Errorf("%q was read as %s", text, d)
		}
	})
}

func FuzzRevokedNode(f *testing.F) {
	f.Add(model.NodeID{1}.String() + " berlin")
	f.Add(model.NodeID{1}.String() + " ../users")
	f.Fuzz(func(t *testing.T, text string) {
		hop, err := readRevoked(text)
		if err == nil && hop.Name != "" && model.CheckSegment(hop.Name) != nil {
			t.Errorf("%q gave the name %q", text, hop.Name)
		}
	})
}

func FuzzExportSettings(f *testing.F) {
	f.Add("/devices/**, /system", "view", "/")
	f.Fuzz(func(t *testing.T, paths, right, root string) {
		given := map[string]string{SettingPaths: paths, SettingRight: right, SettingRoot: root}
		e, _, err := ReadExport("hq", func(name string) model.Value { return model.String(given[name]) })
		if err == nil && (e.Secrets || e.People || len(e.Paths) != len(controller.SplitList(paths))) {
			t.Errorf("%v was read as %+v", given, e)
		}
	})
}

// What is accepted is a HOST:PORT, and stays the same when a peer reads it again.
func FuzzAddresses(f *testing.F) {
	for _, seed := range []string{"hq:7443, https://hq.example.org/#/network", "https://[::1]:8443", "https://admin:secret@hq", "http://hq"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if CheckAddresses(text) != nil {
			return
		}
		list := SplitAddresses(text)
		for _, address := range list {
			if _, _, err := net.SplitHostPort(address); err != nil || strings.Contains(address, "/") {
				t.Errorf("%q gave %q", text, address)
			}
		}
		if again := SplitAddresses(strings.Join(list, ",")); !slices.Equal(again, list) {
			t.Errorf("%q gave %q, and then %q", text, list, again)
		}
	})
}
