package kafka

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/internal/consumertest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

var driver = Driver{Formats: consumertest.Formats, LastRestore: consumertest.LastRestore}

// broker is a cluster with the topic logs, of one partition.
type broker struct {
	*kfake.Cluster
	t *testing.T
}

func startBroker(t *testing.T, options ...kfake.Opt) *broker {
	cluster, err := kfake.NewCluster(append(options, kfake.SeedTopics(1, "logs"), kfake.GroupMinSessionTimeout(time.Second),
		kfake.BrokerConfigs(map[string]string{"message.max.bytes": "50000000"}))...)
	must(t, err)
	t.Cleanup(cluster.Close)
	return &broker{cluster, t}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (b *broker) Node(impatient bool) *consumertest.Node {
	session := 5 * time.Minute // longer than a test waits
	if impatient {
		session = 3 * time.Second
	}
	return &consumertest.Node{T: b.t, Driver: driver, Recorder: devicetest.NewRecorder(schema), Settings: devices.Settings{
		"address": model.String(b.ListenAddrs()[0]), "tls": model.Bool(false), "topic": model.String("logs"), "session_timeout": model.Duration(session),
	}}
}

func (b *broker) client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.ListenAddrs()...), kgo.DefaultProduceTopic("logs"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(50<<20), kgo.DisableClientMetrics())...)
	must(b.t, err)
	b.t.Cleanup(client.Close)
	return client
}

func (b *broker) Produce(values ...string) { b.produce(b.client(), 0, values...) }

func (b *broker) produce(client *kgo.Client, partition int32, values ...string) {
	var records []*kgo.Record
	for _, value := range values {
		r := &kgo.Record{Partition: partition, Key: []byte("key")}
		if value != "" { // or else a tombstone
			r.Value = []byte(value)
		}
		records = append(records, r)
	}
	must(b.t, client.ProduceSync(b.t.Context(), records...).FirstErr())
}

func (b *broker) Expire() { must(b.t, b.DeleteRecords("logs", 0, -1)) }

func (b *broker) Recreate() {
	must(b.t, b.DeleteTopic("logs"))
	must(b.t, b.CreateTopic("logs", 1, nil))
}

func (b *broker) Rewind() { b.setOffset(position{0, -1}, "") }

// setOffset commits from outside the group, which works once it is empty.
func (b *broker) setOffset(to position, metadata string) {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = "banyan-logs"
	request.Topics = []kmsg.OffsetCommitRequestTopic{{
		Topic: "logs", TopicID: b.TopicInfo("logs").TopicID,
		Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: to.Offset, LeaderEpoch: to.Epoch, Metadata: &metadata}},
	}}
	client := b.client()
	waittest.Eventually(b.t, func() error {
		answer, err := request.RequestWith(b.t.Context(), client)
		must(b.t, err)
		return kerr.ErrorForCode(answer.Topics[0].Partitions[0].ErrorCode)
	})
}

func (b *broker) growTo(partitions int32) {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "logs", Count: partitions}}
	answer, err := request.RequestWith(b.t.Context(), b.client())
	must(b.t, err)
	must(b.t, kerr.ErrorForCode(answer.Topics[0].ErrorCode))
}
