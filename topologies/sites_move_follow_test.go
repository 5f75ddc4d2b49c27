package topologies

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"

	"github.com/klauspost/compress/snappy"
	"github.com/parquet-go/parquet-go"
	"github.com/prometheus/prometheus/prompb"
)

// numberStore is a remote store that notes the positive numbers that it gets of laboe's meter, at either path.
type numberStore struct {
	mu  sync.Mutex // guards got
	got []float64
}

func (s *numberStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Connection", "close")
	packed, _ := io.ReadAll(r.Body)
	body, _ := snappy.Decode(nil, packed)
	var request prompb.WriteRequest
	if request.Unmarshal(body) != nil {
		w.WriteHeader(http.StatusBadRequest)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, series := range request.Timeseries {
		isMeter := slices.ContainsFunc(series.Labels, func(l prompb.Label) bool { return strings.HasSuffix(l.Value, laboeMeter) })
		for _, sample := range series.Samples {
			if isMeter && sample.Value > 0 {
				s.got = append(s.got, sample.Value)
			}
		}
	}
}

func (s *numberStore) numbers() []float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.got)
}

type sunkRow struct {
	Path    string  `parquet:"path,optional"`
	Message string  `parquet:"message,optional"`
	Reason  string  `parquet:"reason,optional"`
	Value   float64 `parquet:"value,optional"`
}

// sunkOfLaboe returns what a Parquet sink has written of laboe's meter, at either path.
func (n *alertNetwork) sunkOfLaboe(dir, sink string) (numbers []float64, messages []string, deletions int) {
	n.Helper()
	files, err := filepath.Glob(filepath.Join(dir, sink+"-*.parquet"))
	n.must(err)
	for _, file := range files {
		rows, err := parquet.ReadFile[sunkRow](file)
		n.must(err)
		for _, row := range rows {
			switch {
			case !strings.HasSuffix(row.Path, laboeMeter):
			case row.Reason == "withdrawn":
				deletions++
			case row.Value > 0:
				numbers = append(numbers, row.Value)
			case row.Message != "":
				messages = append(messages, row.Message)
			}
		}
	}
	slices.Sort(numbers)
	slices.Sort(messages)
	return numbers, messages, deletions
}

// countsUp checks that a destination has each count of polls once, from the first to about the latest.
func (n *alertNetwork) countsUp(what string, got []float64) {
	n.Helper()
	var polls int
	_, err := fmt.Sscan(fmt.Sprint(n.get("laboe", "/devices/meter:polls")), &polls)
	n.must(err)

	var want []float64
	for i := range max(len(got), polls-1) {
		want = append(want, float64(i+1))
	}
	if !slices.Equal(got, want) {
		n.Errorf("%s has %v, want %v", what, got, want)
	}
}

func TestSinksFollowASiteBelowARegion(t *testing.T) {
	needs.Time(t)
	store, dir := &numberStore{}, t.TempDir()
	server := httptest.NewServer(store)
	t.Cleanup(server.Close)

	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/store", "remote-write", "url="+server.URL, "every=10s", "variables=polls")
		n.create("hq", "/sinks/everywhere", "parquet-sink", "data=history", "directory="+dir, "every=10s", "variables=polls", "start=oldest")
		n.create("hq", "/sinks/direct", "parquet-sink", "data=history", "directory="+dir, "every=10s", "variables=polls", "start=oldest", "paths=/sites/**")
		n.create("hq", "/sinks/events", "parquet-sink", "data=events", "directory="+dir, "every=10s", `where=source == "door"`)
		n.create("hq", "/sinks/named", "parquet-sink", "data=events", "directory="+dir, "every=10s", `where=source == "door"`, "path="+laboeBefore)

		var doors []string
		expectAllOnce := func(step string) {
			t.Helper()
			doors = append(doors, step)
			door := []*apiv1.Event{{Source: "door", Message: step, Severity: "error"}}
			_, err := n.at("laboe").Events.Append(n.Context(), &apiv1.AppendRequest{Log: "event", Path: "/devices/meter", Events: door})
			n.must(err)
			time.Sleep(2 * time.Minute)

			n.countsUp(step+": the remote store", store.numbers())
			for _, sink := range []string{"everywhere", "direct"} {
				numbers, _, deletions := n.sunkOfLaboe(dir, sink)
				n.countsUp(step+": the sink "+sink, numbers)
				n.same(step+": the deletions in the sink "+sink, deletions, 1)
			}
			for _, sink := range []string{"events", "named"} {
				_, messages, _ := n.sunkOfLaboe(dir, sink)
				n.same(step+": the sink "+sink, strings.Join(messages, ", "), strings.Join(doors, ", "))
			}
		}

		time.Sleep(30 * time.Second)
		first := time.Now()
		time.Sleep(3 * time.Minute)
		_, err := n.at("laboe").History.DeleteHistory(n.Context(), &apiv1.DeleteHistoryRequest{
			Address: "/devices/meter:polls", From: first.Format(time.RFC3339), Until: first.Add(time.Minute).Format(time.RFC3339),
		})
		n.must(err)
		expectAllOnce("1 before")

		token, _ := n.moveLaboe()
		n.set("north", "/exports/hq:except_kinds", "simulator.group") // keeps both links up
		n.callLinks("laboe", "join", token, "replaces=hq")
		n.expectMoves("blocked")
		expectAllOnce("2 with both links")
		n.restart("hq")
		expectAllOnce("3 restarted with both links")

		n.set("north", "/exports/hq:except_kinds", "")
		n.expectMoves("[]")
		expectAllOnce("4 moved")
		n.restart("hq")
		expectAllOnce("5 restarted")
	})
}

func TestWildcardsFollowASiteBelowARegion(t *testing.T) {
	needs.Time(t)
	r := newTold(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops", "paths=/sites/**")
		n.create("hq", "/alerts/hot", "alert", "watch=/sites/*/devices/meter:setpoint", "when=value > 80", "message=hot")
		n.create("hq", "/history/sites", "history-copy", "paths=/sites/**")
		n.set("hq", "/users/pier:rules", "pattern,right\n/sites/**,view")
		rules := fmt.Sprint(n.get("hq", "/users/pier:rules"))
		n.set("laboe", "/devices/meter:setpoint", "85")
		r.expect(n, time.Minute, "raised hot 85")
		before := n.openAlerts("hq", laboeBefore)

		token, report := n.moveLaboe("rights=true")
		n.contains("the report", report, "/routes/ops hq paths extended /sites/** "+laboeAfter+"/**")
		n.callLinks("laboe", "join", token, "replaces=hq")
		n.expectMoves("[]")
		r.expect(n, time.Minute, "")
		n.same("the alerts afterwards", n.openAlerts("hq", laboeAfter), before)
		n.same("the copy", n.get("hq", "/history/sites:paths"), "/sites/**, "+laboeAfter+"/**")
		n.same("the user's rules", fmt.Sprint(n.get("hq", "/users/pier:rules")), rules)

		n.set("laboe", "/devices/meter:setpoint", "20")
		r.expect(n, time.Minute, "resolved hot 20")
		n.set("laboe", "/devices/meter:setpoint", "95")
		r.expect(n, time.Minute, "raised hot 95")
		n.set("berlin", "/devices/meter:setpoint", "95")
		r.expect(n, time.Minute, "")
	})
}

func TestSiteMoveWaitsForWhatCannotFollow(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.set("hq", "/users/pier:rules", "pattern,right\n/sites/**,view\n/alerts/**,configure")
		n.create("pier@hq", "/alerts/piers", "alert", "watch=/**/meter:setpoint", "when=value > 80")
		n.create("hq", "/alerts/query", "alert", `query=setpoint{path=~"/sites/.*"} > 80`)
		n.create("hq", "/displays/wall", "display", "paths=/sites")
		n.create("hq", "/exports/above", "export", "paths=/sites/**")
		n.create("hq", "/exports/rooted", "export", "root=/sites", "paths=/**")

		token, report := n.moveLaboe("rights=true")
		n.contains("the report", report, "/alerts/piers hq author rights view none", "/exports/rooted hq root deselected")
		n.callLinks("laboe", "join", token, "replaces=hq")
		n.expectMoves("blocked /alerts/query, /displays/wall, /exports/above, /exports/rooted, /alerts/piers would no longer cover the site")

		n.set("hq", "/alerts/query:query", `setpoint{path=~".*/sites/.*"} > 80`)
		n.set("hq", "/users/pier:rules", "pattern,right\n/**/sites/**,view\n/alerts/**,configure")
		n.set("hq", "/displays/wall:paths", "/sites, /north")
		n.remove("hq", "/exports/rooted")
		n.expectMoves("blocked /exports/above would")
		n.same("the old link", n.get("hq", "/links/laboe:state"), "up")

		n.moveLaboe("rights=true", "force=true")
		n.expectMoves("[]")
		n.same("the export", n.get("hq", "/exports/above:paths"), "/sites/**")
	})
}
