package topologies

import (
	"fmt"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestHeavyClusterConsumesKafkaOnce kills leaders that have stored a record but not committed it.
func TestHeavyClusterConsumesKafkaOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: kafka\nnodes: {hq: {members: 3}}")
	broker, err := kfake.NewCluster(kfake.SeedTopics(1, "logs"))
	c.must(err)
	defer broker.Close()
	producer, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...), kgo.DefaultProduceTopic("logs"))
	c.must(err)
	defer producer.Close()
	c.create("hq", "/devices/logs", "kafka", map[string]model.Value{
		"address": model.String(broker.ListenAddrs()[0]), "tls": model.Bool(false), "topic": model.String("logs"),
	})

	var sent int64
	send := func() {
		sent++
		c.must(producer.ProduceSync(t.Context(), kgo.StringRecord(fmt.Sprintf(`{"source":"s%d"}`, sent))).FirstErr())
		c.at("hq", "each record once", func(client *Client) error {
			count, err := client.Events.Count(t.Context(), &apiv1.CountRequest{By: "source", Filter: &apiv1.EventFilter{Name: "log"}})
			if count.GetValues() != uint64(sent) || count.GetTotal() != uint64(sent) {
				return fmt.Errorf("%d were sent, and the count is %v: %w", sent, count, err)
			}
			return nil
		})
	}
	for range 2 {
		leader := c.whole("hq")
		next := sent + 1
		refusal := broker.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.OffsetCommit}, Err: kerr.RequestTimedOut, Count: -1, When: func(r kmsg.Request) bool {
			return r.(*kmsg.OffsetCommitRequest).Topics[0].Partitions[0].Offset == next
		}})
		send()
		c.kill("hq", leader)
		refusal.Remove()
		send()
	}
}
