package topologies

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestHeavyHistorySinkAcrossAFailover(t *testing.T) {
	needs.Time(t)
	p := startPostgres(upClusters(t, `
network: sinks
nodes:
  hq: {members: 3, devices: {/devices/sim: {kind: simulator, points: 1, poll_interval: 200ms}}}
`))
	const polls = " FROM banyan_history WHERE path = '/devices/sim' AND variable = 'polls'"
	// The count of polls begins anew at the new leader: a gap must lie between the two runs.
	separated := func() {
		p.answers("SELECT string_agg(DISTINCT before, ',') FROM (SELECT value, lag(quality) OVER (ORDER BY time) AS before, "+
			"max(value) OVER (ORDER BY time ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS highest, lag(value) OVER (ORDER BY time) AS last"+polls+
			" AND quality IN ('good', 'gap')) AS rows WHERE value < highest AND (last IS NULL OR value < last)", "gap")
	}
	flowing := func() {
		p.answers(fmt.Sprintf("SELECT count(*) > 10%s AND quality = 'good' AND time > to_timestamp(%d)", polls, time.Now().Unix()+1), "t")
	}
	p.addSink("history", "history", "hush-hush")
	flowing()
	leader := p.whole("hq")
	p.kill("hq", leader)
	flowing()
	p.answers("SELECT count(*) > 0"+polls+" AND reason = 'failover'", "t")
	separated()

	// What the former leader brings back reaches the table too.
	p.revive("hq")
	p.whole("hq")
	until := time.Now().UTC().Truncate(time.Second)
	p.at("hq", "the table has all that history has", func(client *Client) error {
		var past struct{ Samples []struct{ Quality string } }
		if err := p.rest(client, http.MethodGet, "/history/devices/sim:polls?until="+until.Format(time.RFC3339), "", &past); err != nil {
			return err
		}
		good := 0
		for _, s := range past.Samples {
			if s.Quality == "good" {
				good++
			}
		}
		rows, err := p.query(fmt.Sprintf("SELECT count(*)%s AND quality = 'good' AND time < to_timestamp(%d)", polls, until.Unix()))
		if err == nil && rows != strconv.Itoa(good) {
			time.Sleep(200 * time.Millisecond) // each try starts two processes
			return fmt.Errorf("the table has %s samples, and history %d", rows, good)
		}
		return err
	})
	separated()
}
