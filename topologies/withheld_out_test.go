package topologies

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/klauspost/compress/snappy"
	"github.com/parquet-go/parquet-go"
)

// sunkPaths returns the paths of all samples that a Parquet sink has written.
func (n *alertNetwork) sunkPaths(dir, sink string) (paths string) {
	n.Helper()
	files, err := filepath.Glob(filepath.Join(dir, sink+"-*.parquet"))
	n.must(err)
	for _, file := range files {
		rows, err := parquet.ReadFile[struct {
			Path string `parquet:"path"`
		}](file)
		n.must(err)
		paths += fmt.Sprint(rows)
	}
	return paths
}

func TestHeavyWithheldReachesNoSinkOrRemoteStore(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var mu sync.Mutex
	written := map[string]string{}
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		packed, _ := io.ReadAll(r.Body)
		body, _ := snappy.Decode(nil, packed)
		mu.Lock()
		defer mu.Unlock()
		written[r.URL.Path] += string(body)
		w.Header().Set("Connection", "close")
	}))
	defer store.Close()
	dir := t.TempDir()

	withCopies(t, []string{"pump", "vault"}, func(n *alertNetwork) {
		expectSent := func(name string, vault bool) {
			t.Helper()
			n.create("hq", "/sinks/"+name, "parquet-sink", "data=history", "directory="+dir, "every=10s", "variables=setpoint")
			n.create("hq", "/history/"+name, "remote-write", "url="+store.URL+"/"+name, "every=10s", "variables=setpoint")
			time.Sleep(2 * time.Minute)

			sunk := n.sunkPaths(dir, name)
			mu.Lock()
			defer mu.Unlock()
			for where, got := range map[string]string{"sink": sunk, "remote store": written["/"+name]} {
				n.same(name+": the "+where+" has the exported device", strings.Contains(got, "/devices/pump"), true)
				n.same(name+": the "+where+" has the other", strings.Contains(got, "/devices/vault"), vault)
			}
		}
		n.exportFromBerlin("/devices,/devices/pump/**")
		expectSent("withheld", false)
		n.expectStored(true, "history.*", "vault")
		n.exportFromBerlin("/devices/**")
		expectSent("returned", true)
	})
}

func TestCorrectedExportPagesAgain(t *testing.T) {
	needs.Time(t)
	paging(t, "", nil, func(n *alertNetwork, r *toldReceiver) {
		n.defineHot("berlin", "message=hot")
		n.set("berlin", "/devices/sim:setpoint", "90")
		r.expect(n, 30*time.Second, "raised hot 90")
		n.set("berlin", "/exports/north:paths", "/device/**")
		r.expect(n, 30*time.Second, "withdrawn hot")

		n.set("berlin", "/exports/north:paths", "/**")
		n.expect(3*time.Second, "hq", summary(n.alerts("berlin")[0]))
		n.omits("what doctor finds meanwhile", n.invoke("hq", "/system", "doctor").String(), "no route on this node takes")
		r.expect(n, 12*time.Second, "raised hot 90")
	})
}

// The copy is all that HQ has once the site is down, and each member has its own.
func TestHeavyClusterWithholdsAfterAFailover(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: withheld
nodes:
  hq: {members: 3}
  berlin: {devices: {/devices/pump: {kind: simulator, points: 0, poll_interval: 1s}, /devices/vault: {kind: simulator, points: 0, poll_interval: 1s}}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/devices/**"]}, mount: /berlin}
`)
	set := func(path, name string, value model.Value) {
		c.at("berlin", "setting "+path, func(client *Client) error { return client.set(t.Context(), model.MustPath(path), name, value) })
	}
	lacksVault := func() {
		c.at("hq", "the withdrawn device is unreadable", func(client *Client) error {
			page, err := client.History.History(t.Context(), &apiv1.HistoryRequest{Address: "/berlin/devices/vault:setpoint"})
			if !strings.Contains(fmt.Sprint(err), "not_found") {
				return fmt.Errorf("its chart is %v, with the error %w", page, err)
			}
			return nil
		})
	}
	allMembersStore := func(want bool, pattern, word string) {
		c.until(fmt.Sprintf("that %s has %s is %v", pattern, word, want), func() error {
			for member := range 3 {
				if hasWord(t, filepath.Join(c.dir("hq", member), pattern), word) != want {
					return fmt.Errorf("not at member %d", member)
				}
			}
			return nil
		})
	}
	set("/devices/pump", "setpoint", model.Float64(100))
	set("/devices/vault", "setpoint", model.Float64(200))
	c.charts("/berlin/devices/vault", "200")
	c.create("hq", "/history/sites", "history-copy", map[string]model.Value{"every": model.Duration(time.Second)})
	allMembersStore(true, "history.*", "vault:setpoint")
	allMembersStore(true, "mirrors/*", "vault")

	set("/exports/hq", "paths", model.String("/devices,/devices/pump/**"))
	lacksVault()
	allMembersStore(false, "mirrors/*", "vault")
	c.kill("berlin", 0)
	c.kill("hq", c.whole("hq"))
	c.charts("/berlin/devices/pump", "100")
	lacksVault()

	c.revive("hq")
	c.revive("berlin")
	set("/exports/hq", "paths", model.String("/devices/**"))
	c.charts("/berlin/devices/vault", "200")
}
