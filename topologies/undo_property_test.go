package topologies

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"

	"github.com/google/go-cmp/cmp"
)

// restCall makes a request to the REST API, and returns the answer's status and text.
func restCall(t *testing.T, c *Client, line string, body any) (int, string) {
	t.Helper()
	method, target, _ := strings.Cut(line, " ")
	var encoded []byte
	if body != nil {
		encoded, _ = json.Marshal(body)
	}
	request, _ := http.NewRequestWithContext(t.Context(), method, c.url+rest.Prefix+target, strings.NewReader(string(encoded)))
	request.Header.Set("Content-Type", "application/json")
	response, err := c.http.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

// editor makes random changes at one owner, whose tree is at root.
type editor struct {
	*testing.T
	r    *rand.Rand
	call func(line string, body any) (int, string)
	root string
	ids  []string // of the changes that were made, oldest first
}

func (e *editor) pick(from ...string) string { return from[e.r.IntN(len(from))] }

// settingsOf returns some of the settings of a kind. An address goes with the secret that is sent there.
func (e *editor) settingsOf(kind string) map[string]string {
	number := fmt.Sprint(1 + e.r.IntN(3))
	choices := map[string][]map[string]string{
		"folder":      {{}},
		"simulator":   {{"poll_interval": number + "h"}, {"points": number, "enabled": e.pick("true", "false")}, {"parent": e.root + "/devices/a"}},
		"snmp":        {{"address": "127.0.0.1:" + number, "community": "word" + number, "enabled": "false"}},
		"alert":       {{"watch": "/devices/*:setpoint", "when": "value > " + number}, {"watch": "/devices/a:setpoint", "warning_at": number, "delay": number + "m"}},
		"maintenance": {{"paths": "/devices/" + e.pick("a", "b"), "until": "220" + number + "-01-01T00:00:00Z"}},
		"webhook":     {{"url": "http://127.0.0.1:1/" + number}},
		"route":       {{"channel": "/channels/ops", "paths": "/devices/" + e.pick("a", "b")}},
	}[kind]
	return choices[e.r.IntN(len(choices))]
}

var editedKinds = map[string]string{
	"/devices/a": "simulator", "/devices/b": "simulator", "/devices/hall": "folder", "/devices/hall/c": "simulator", "/devices/hall/d": "snmp",
	"/devices/e": "snmp", "/alerts/hot": "alert", "/maintenance/m": "maintenance", "/channels/ops": "webhook", "/routes/ops": "route",
}

func (e *editor) randomEdit(path string, exists bool) map[string]any {
	kind, edit := editedKinds[path], map[string]any{"path": e.root + path}
	tags := map[string]string{e.pick("env", "floor"): e.pick("1", "2", "3")}
	switch choice := e.r.IntN(8); {
	case !exists:
		edit["create"] = map[string]any{"kind": kind, "texts": e.settingsOf(kind), "label": e.pick("", "First"), "tags": tags}
	case choice < 2:
		edit["remove"] = map[string]any{"below": true}
	case choice == 2:
		edit["change"] = map[string]any{"label": e.pick("", "One", "Two"), "tags": map[string]string{"env": e.pick("", "x")}}
	case choice == 3:
		edit["change"] = map[string]any{"position": []rest.PositionChange{{}, {Latitude: new(54.3), Longitude: new(10.1)}}[e.r.IntN(2)], "tags": tags}
	case choice == 4:
		edit["change"] = map[string]any{"settings": map[string]any{e.pick("poll_interval", "parent", "delay"): nil}}
	default:
		edit["change"] = map[string]any{"texts": e.settingsOf(kind), "tags": tags}
	}
	return edit
}

// export returns the settings of the edited contexts, without what says who wrote them, and when.
func (e *editor) export() map[string]any {
	e.Helper()
	_, text := e.call("GET /export/"+strings.TrimPrefix(e.root, "/"), nil)
	all := map[string]any{}
	for line := range strings.Lines(text) {
		var part struct{ Contexts []map[string]any }
		if err := json.Unmarshal([]byte(line), &part); err != nil {
			e.Fatal(err, line)
		}
		for _, c := range part.Contexts {
			if path := strings.TrimPrefix(c["path"].(string), e.root); editedKinds[path] != "" {
				settings, _ := c["settings"].(map[string]any)
				delete(settings, "author")
				delete(settings, "principal")
				delete(c, "revision")
				delete(c, "kind")
				all[path] = c
			}
		}
	}
	return all
}

func (e *editor) newest() string {
	e.Helper()
	var list rest.ChangeList
	status, text := e.call("GET /changes?limit=1&path="+e.root, nil)
	if json.Unmarshal([]byte(text), &list) != nil || status != http.StatusOK {
		e.Fatal(status, text)
	}
	if len(list.Changes) == 0 {
		return ""
	}
	id, _, _ := strings.Cut(list.Changes[0].ID, ".")
	return id
}

// change makes a number of changes, each of one to three edits. Many are refused, and do not count.
func (e *editor) change(count int, settle func()) (states []map[string]any) {
	e.Helper()
	for last := e.newest(); len(states) < count; {
		before, paths := e.export(), slices.Sorted(maps.Keys(editedKinds))
		var edits []map[string]any
		chosen := e.r.Perm(len(paths))[:1+e.r.IntN(3)]
		keepsFolder := before["/devices/hall"] != nil && !slices.Contains(chosen, slices.Index(paths, "/devices/hall"))
		for _, i := range chosen {
			path := paths[i]
			if strings.HasPrefix(path, "/devices/hall/") && !keepsFolder {
				continue // a folder that is created above it could not be removed again
			}
			edit := e.randomEdit(path, before[path] != nil)
			hasRoute := before["/routes/ops"] != nil || slices.Contains(chosen, slices.Index(paths, "/routes/ops"))
			if path == "/channels/ops" && edit["remove"] != nil && hasRoute {
				continue // a route without its channel is invalid, so no change can lead back to it
			}
			edits = append(edits, edit)
		}
		e.call("POST /edits", map[string]any{"edits": edits})
		settle()
		if id := e.newest(); id != last {
			last, e.ids, states = id, append(e.ids, id), append(states, before)
		} else if diff := cmp.Diff(before, e.export()); diff != "" {
			e.Fatalf("%v was not recorded:\n%s", edits, diff)
		}
	}
	return states
}

// undo takes back the newest changes, and expects each to leave the state that it began with.
func (e *editor) undo(states []map[string]any, settle func()) {
	e.Helper()
	for _, want := range slices.Backward(states) {
		id := e.ids[len(e.ids)-1]
		e.ids = e.ids[:len(e.ids)-1]
		status, text := e.call("POST /undos", rest.Undo{ID: id, WithSecrets: true})
		settle()
		if diff := cmp.Diff(want, e.export()); diff != "" || status != http.StatusOK || strings.Contains(text, "word") {
			_, change := e.call("GET /changes?id="+id, nil)
			e.Fatalf("the undo of %s\ngives %d %s\n%s", change, status, text, diff)
		}
	}
}

func TestHeavyUndoRestoresEveryStateFromTwoTiersUp(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		e := &editor{T: n.T, r: seedtest.Rand(t), root: "/north/sites/kiel"}
		e.call = func(line string, body any) (int, string) { return restCall(n.T, n.at("hq"), line, body) }
		settle := func() { time.Sleep(time.Second) }

		states := e.change(60, settle)
		n.must(n.Kill("kiel"))
		n.restart("kiel")
		time.Sleep(time.Minute)
		e.undo(states[30:], settle)
		e.undo(append(states[:30], e.change(20, settle)...), settle)
	})
}

func TestHeavyClusterUndoesAcrossAFailover(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: undo\nnodes:\n  hq: {members: 3}\n")
	e := &editor{T: t, r: seedtest.Rand(t)}
	var client *Client
	e.call = func(line string, body any) (int, string) { return restCall(t, client, line, body) }
	failOver := func() {
		c.kill("hq", c.whole("hq"))
		c.revive("hq")
		client = c.clientAt("hq", c.whole("hq"))
		t.Cleanup(client.Close)
	}

	client = c.clientAt("hq", c.whole("hq"))
	defer client.Close()
	states := e.change(25, func() {})
	failOver()
	states = append(states, e.change(10, func() {})...)
	e.undo(states[20:], func() {})
	failOver()
	e.undo(states[:20], func() {})
}
