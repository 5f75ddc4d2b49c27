package topologies

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// queueRecord is what the clients of a queue were told, kept outside of the node that is killed.
type queueRecord struct {
	t *testing.T

	mu        sync.Mutex     // guards the rest
	confirmed map[string]int // the ID of each body
	delivered map[string]int
	acked     map[string]bool
	newest    int // the highest ID delivered
	repeats   int
}

const killedQueue = "/queues/jobs"

// produce repeats each put, under its deduplication ID, until it is confirmed.
func (r *queueRecord) produce(ctx context.Context, client *Client, name int) {
	for n, previous := 0, 0; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
		body := fmt.Sprint(name, "-", n)
		answer, err := queueCall(client, killedQueue, "put", "body="+body, "dedup_id="+body)
		if err != nil {
			continue
		}
		id, _ := strconv.Atoi(answer.GetResults()[0].GetValue().GetStringValue())
		if id <= previous {
			r.t.Errorf("%s got the ID %d after %d", body, id, previous)
		}
		r.mu.Lock()
		r.confirmed[body] = id
		r.mu.Unlock()
		n, previous = n+1, id
	}
}

func (r *queueRecord) consume(ctx context.Context, client *Client) {
	for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
		answer, err := queueCall(client, killedQueue, "take", "count=20", "timeout=500ms", "wait=100ms")
		if err != nil || len(queueColumn(answer, "id")) == 0 {
			continue
		}
		bodies := queueColumn(answer, "body")
		r.mu.Lock()
		for i, text := range queueColumn(answer, "id") {
			id, _ := strconv.Atoi(text)
			switch before, seen := r.delivered[bodies[i]]; {
			case r.acked[bodies[i]]:
				r.t.Errorf("%s returned after it was acknowledged", bodies[i])
			case seen && before == id:
				r.repeats++
			case seen || id != r.newest+1:
				r.t.Errorf("%s came as %d after %d; before it was %d", bodies[i], id, r.newest, before)
			}
			r.delivered[bodies[i]], r.newest = id, max(r.newest, id)
		}
		r.mu.Unlock()
		if _, err := queueCall(client, killedQueue, "ack", queueReceipts(answer)); err == nil {
			r.mu.Lock()
			for _, body := range bodies {
				r.acked[body] = true
			}
			r.mu.Unlock()
		}
	}
}

func (r *queueRecord) ackedCount() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.acked)
}

// checkQueueUnderKills runs four producers and a consumer while kill is called again and again.
func checkQueueUnderKills(c *clusterTrial, kills int, kill func()) {
	c.create("hq", killedQueue, "queue", map[string]model.Value{"ordered": model.Bool(true), "max_attempts": model.Int64(0), "dedup_window": model.Duration(24 * time.Hour)})
	r := &queueRecord{t: c.T, confirmed: map[string]int{}, delivered: map[string]int{}, acked: map[string]bool{}}
	client := c.clientAt("hq", -1)
	defer client.Close()
	var producers, consumer sync.WaitGroup
	defer consumer.Wait()
	defer producers.Wait()
	consuming, stopConsuming := context.WithCancel(c.Context())
	defer stopConsuming()
	producing, stopProducing := context.WithCancel(consuming)
	defer stopProducing()
	for name := range 4 {
		producers.Go(func() { r.produce(producing, client, name) })
	}
	consumer.Go(func() { r.consume(consuming, client) })
	for round := range kills + 1 {
		goal := r.ackedCount() + 100
		c.until("further acknowledgements", func() error {
			if count := r.ackedCount(); count < goal {
				return fmt.Errorf("%d of %d", count, goal)
			}
			return nil
		})
		if round < kills {
			kill()
		}
	}
	stopProducing()
	producers.Wait()
	c.at("hq", "an empty queue", func(client *Client) error {
		answer, err := queueCall(client, killedQueue, "peek")
		if err == nil && len(queueColumn(answer, "id")) > 0 {
			err = fmt.Errorf("it has %v", queueColumn(answer, "id"))
		}
		return err
	})
	stopConsuming()
	consumer.Wait()
	for body, id := range r.confirmed {
		if r.delivered[body] != id {
			c.Errorf("%s was confirmed as %d and delivered as %d", body, id, r.delivered[body])
		}
	}
	c.Logf("%d kills: %d messages confirmed, %d acknowledged, %d delivered again", kills, len(r.confirmed), len(r.acked), r.repeats)
}

// upWithToken starts the node hq, with an API token in place of a session.
func upWithToken(t *testing.T, node string) *clusterTrial {
	c := upClusters(t, "network: kills\nnodes:\n  hq: "+node+"\n")
	c.at("hq", "making a token", func(client *Client) error {
		made, err := client.call(t.Context(), model.MustPath("/users/admin"), "create_token", map[string]string{"name": "queue"})
		c.tokens["hq"] = made["token"]
		return err
	})
	return c
}

func TestHeavyQueueSurvivesKills(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upWithToken(t, "{}")
	checkQueueUnderKills(c, trialSize(t, "QUEUE_KILLS", 15), func() {
		c.kill("hq", 0)
		c.revive("hq")
	})
}

func TestHeavyQueueSurvivesFailovers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: queue\nnodes:\n  hq: {members: 3}\n")
	checkQueueUnderKills(c, trialSize(t, "QUEUE_KILLS", 4), func() { c.kill("hq", c.whole("hq")) })
}
