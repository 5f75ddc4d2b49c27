package nats

import (
	"context"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"banyan/model"
)

// lateCounter is a stream whose server has not counted the group's messages in its first answers.
type lateCounter struct {
	jetstream.Stream
	early int
}

func (l *lateCounter) Consumer(ctx context.Context, name string) (jetstream.Consumer, error) {
	found, err := l.Stream.Consumer(ctx, name)
	if err == nil && l.early > 0 {
		l.early--
		found.CachedInfo().NumPending = 0
	}
	return found, err
}

func TestLagIsNotZeroWhileMessagesWait(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		group  jetstream.ConsumerConfig
		early  int
		during func(*broker) // after the poll has begun
		want   model.Value
	}{
		"counted late":             {early: 1, want: model.Int64(3)},
		"counted late, one filter": {group: jetstream.ConsumerConfig{FilterSubject: "logs.a"}, early: 1, want: model.Int64(2)},
		"never counted":            {early: lagAttempts},
		"only other subjects":      {group: jetstream.ConsumerConfig{FilterSubject: "logs.c"}, want: model.Int64(0)},
		"started after them":       {group: jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverNewPolicy}, want: model.Int64(0)},
		"deleted":                  {during: (*broker).Expire, want: model.Int64(0)},
		"newer than the poll": {
			group: jetstream.ConsumerConfig{FilterSubject: "logs.c"}, early: lagAttempts,
			during: func(b *broker) { b.publish("logs.c", "new") }, want: model.Int64(0),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, direct := range []bool{false, true} {
				b := startBroker(t, jetstream.StreamConfig{AllowDirect: direct})
				b.publish("logs.b", "other")
				b.Produce("first", "second")
				b.createGroup(c.group)
				n := b.Node(false)
				n.Settings["subject"] = model.String(c.group.FilterSubject)

				must(t, n.Open().(*device).withSession(t.Context(), func(ctx context.Context, s *session) error {
					s.stream = &lateCounter{Stream: s.stream, early: c.early}
					if c.during != nil {
						c.during(b)
					}
					return s.reportLag(ctx, n)
				}))
				if got := n.Named("lag").Value; !got.Equal(c.want) {
					t.Errorf("with allow_direct %t, the lag is %s, want %s", direct, got, c.want)
				}
			}
		})
	}
}
