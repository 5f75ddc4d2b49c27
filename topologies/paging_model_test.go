package topologies

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// The model test runs three real nodes in virtual time. Each seed is a lane: a device with its own
// definition, route, channel and receiver, and its own random history. The lanes of one network
// share its restarts, failovers and link cuts, which the first seed draws.
const (
	pagingTick  = 10 * time.Second
	pagingTicks = 70
)

var (
	pagingTiers    = []string{"berlin", "north", "hq"}
	pagingPrefixes = map[string]string{"berlin": "", "north": "/sites/berlin", "hq": berlinAtHQ}
)

// TestPagingModel checks what each receiver is told against the promises W1 to W7.
// PAGING_SEEDS=FIRST-LAST runs other seeds than the first 40.
func TestPagingModel(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	first, last, perNetwork := 0, 39, 40
	if seeds := os.Getenv("PAGING_SEEDS"); seeds != "" {
		if _, err := fmt.Sscanf(seeds, "%d-%d", &first, &last); err != nil {
			t.Fatalf("PAGING_SEEDS: %v", err)
		}
		perNetwork = 100
	}
	for ; first <= last; first += perNetwork {
		from, until := first, min(first+perNetwork-1, last)
		t.Run(fmt.Sprintf("seeds %d-%d", from, until), func(t *testing.T) {
			w := &pagingWorld{random: rand.New(rand.NewPCG(uint64(from), 30)), lanes: map[string]*pagingLane{}}
			receiver := httptest.NewServer(w) // outside the bubble: virtual time stands still during a delivery
			defer receiver.Close()
			inAlertNetwork(t, "", func(n *alertNetwork) {
				w.alertNetwork = n
				for seed := from; seed <= until; seed++ {
					w.addLane(seed, receiver.URL)
				}
				w.run()
			})
		})
	}
}

type pagingWorld struct {
	*alertNetwork
	random *rand.Rand
	order  []*pagingLane
	healAt [2]int // the tick at which a link is healed; 0 while it is up
	drops  [2]int // how many more cuts of a link follow at once

	mu    sync.Mutex // guards the rest, and the receivers of the lanes
	lanes map[string]*pagingLane
	tick  int
}

// ServeHTTP is the receiver of all lanes.
func (w *pagingWorld) ServeHTTP(answer http.ResponseWriter, request *http.Request) {
	var m pagingMessage
	err := json.NewDecoder(request.Body).Decode(&m)
	w.mu.Lock()
	defer w.mu.Unlock()
	switch l := w.lanes[request.URL.Path[1:]]; {
	case err != nil:
		answer.WriteHeader(http.StatusInternalServerError)
	case l.broken:
		if l.refusingSince == 0 {
			l.refusingSince = w.tick
		}
		answer.WriteHeader(http.StatusServiceUnavailable)
	default:
		_, _ = answer.Write([]byte("ok")) // as Slack does
		for i, a := range m.Alerts {      // each alert of a digest has its own event
			l.got = append(l.got, pagingMessage{ID: m.ID, Event: cmp.Or(a.Event, m.Event), Alerts: m.Alerts[i : i+1], tick: w.tick})
		}
	}
}

func (w *pagingWorld) run() {
	for tick := 1; tick <= pagingTicks; tick++ {
		w.advance(true)
	}
	w.advance(false)
	for link := range w.healAt {
		w.Heal(pagingTiers[link], pagingTiers[link+1])
		w.healAt[link] = 0
	}
	for _, l := range w.order {
		l.calm()
	}
	time.Sleep(pagingTick)
	for range 20 {
		w.advance(false)
	}
	time.Sleep(10 * time.Minute) // a link that has flapped settles, even if its flap_count holds it
	listed := w.listAll()
	for _, l := range w.order {
		l.checkMessages(listed)
	}
}

// listing is the open alerts of each tier, by lane.
type listing map[string]map[string][]*apiv1.Alert

func (w *pagingWorld) listAll() listing {
	all := listing{}
	for _, tier := range pagingTiers {
		page, err := w.at(tier).Alerts.ListAlerts(w.Context(), &apiv1.ListAlertsRequest{Limit: 10_000})
		w.must(err)
		all[tier] = map[string][]*apiv1.Alert{}
		for _, a := range page.GetAlerts() {
			name := filepath.Base(a.GetDefinition())
			if name == "channel-failing" {
				name = "channel " + filepath.Base(a.GetPath())
			}
			all[tier][name] = append(all[tier][name], a)
		}
	}
	return all
}

// advance checks the state, lets things happen if lively, and lets one tick pass.
func (w *pagingWorld) advance(lively bool) {
	w.mu.Lock()
	w.tick++
	w.mu.Unlock()
	listed := w.listAll()
	for _, l := range w.order {
		l.checkState(listed)
		if lively {
			l.act(listed)
		}
	}
	time.Sleep(pagingTick - 2*time.Second)
	if lively {
		w.disturb()
	}
	time.Sleep(2 * time.Second)
}

func (w *pagingWorld) noteAll(text string) {
	for _, l := range w.order {
		l.note("%s", text)
	}
}

func (w *pagingWorld) disturb() {
	for link, at := range w.healAt {
		if at != 0 && at <= w.tick {
			w.noteAll("the link above " + pagingTiers[link] + " is healed")
			w.Heal(pagingTiers[link], pagingTiers[link+1])
			w.healAt[link] = 0
		} else if at == 0 && w.drops[link] > 0 {
			w.drops[link]--
			w.cut(link, 2)
		}
	}
	link, tier := w.random.IntN(2), pagingTiers[w.random.IntN(3)]
	switch n := w.random.IntN(30); {
	case n < 2 && w.healAt[link] == 0:
		w.cut(link, []int{1, 3, 16}[w.random.IntN(3)])
		w.drops[link] = []int{0, 1, 4}[w.random.IntN(3)]
	case n >= 2 && n < 7:
		w.crash(tier, n < 4)
	}
}

func (w *pagingWorld) cut(link, ticks int) {
	w.noteAll("the link above " + pagingTiers[link] + " is cut")
	w.Cut(pagingTiers[link], pagingTiers[link+1])
	w.healAt[link] = w.tick + ticks
}

// crash stops a node and starts it again. After a failover, the new leader has all that was
// committed, but its mirrors are older: here, they are those of the previous crash.
func (w *pagingWorld) crash(tier string, failover bool) {
	w.noteAll(fmt.Sprintf("%s restarts; failover: %v", tier, failover))
	w.at(tier).Close()
	delete(w.clients, tier)
	w.must(w.Kill(tier))
	for _, l := range w.order {
		if tier == "berlin" {
			l.loseInput()
		}
	}
	mirrors, older := filepath.Join(w.dir(tier), "mirrors"), w.dir(tier)+"-older"
	if _, err := os.Stat(mirrors); err == nil {
		from, to := mirrors, older
		if _, err := os.Stat(older); err == nil && failover {
			from, to = older, mirrors
		}
		w.must(os.RemoveAll(to))
		w.must(os.CopyFS(to, os.DirFS(from)))
	}
	w.must(w.Restart(tier))
}

func (w *pagingWorld) addLane(seed int, url string) {
	random := rand.New(rand.NewPCG(uint64(seed), 31))
	l := &pagingLane{
		pagingWorld: w, random: random, name: "s" + strconv.Itoa(seed), tier: []string{"berlin", "north", "hq", "hq"}[random.IntN(4)],
		kind: []string{"variable", "variable", "variable", "event", "query", "levels"}[random.IntN(6)], limit: 80, enabled: true, severity: "warning",
		occurrences: map[string]*occurrence{},
	}
	w.mu.Lock()
	w.lanes[l.name], w.order = l, append(w.order, l)
	w.mu.Unlock()
	l.define(url)
}
