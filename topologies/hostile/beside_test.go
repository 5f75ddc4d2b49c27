package hostile

import (
	"context"
	"errors"
	"fmt"
	"time"

	"banyan/proto/apiv1"
	"banyan/server"
	"banyan/topologies"
)

// mostWait returns how long an honest client may wait for the victim during a malicious message, and
// how long the peer's samples may stall. In a short run, the attacker, the peer and other packages'
// tests share the machine with the victim.
func mostWait() time.Duration {
	if full() {
		return 2 * time.Second
	}
	return 5 * time.Second
}

// beside is an honest client that keeps asking the victim for the state of its honest peer's link and
// for that peer's values.
type beside struct {
	client *topologies.Client
	told   chan seen // what was seen since the last time
}

// seen is what the honest client observed over some time.
type seen struct {
	asked   int
	slowest time.Duration // response
	still   time.Duration // longest stall of the peer's samples
	problem error         // the first one
}

// lookOn starts an honest client that polls the victim and its peer until the test ends.
func (s *scene) lookOn() *beside {
	s.Helper()
	client, err := s.network.Client(s.Context(), "hq", server.AdminName)
	if err != nil {
		s.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	b, done := &beside{client: client, told: make(chan seen)}, make(chan struct{})
	go func() {
		defer close(done)
		b.run(ctx)
	}()
	s.Cleanup(func() {
		cancel()
		<-done
		client.Close()
	})
	return b
}

// neglect subscribes to the hostile provider's mount and never reads, since unread samples are
// retained for a while.
func (s *scene) neglect() {
	s.Helper()
	client, err := s.network.Client(s.Context(), "hq", server.AdminName)
	if err != nil {
		s.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	stream, err := client.Tree.Follow(ctx, &apiv1.FollowRequest{Path: "/evil"})
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() {
		cancel()
		_ = stream.Close()
		client.Close()
	})
}

func (b *beside) run(ctx context.Context) {
	var now seen
	updates, moved := "", time.Now()
	for {
		text, slowest, err := b.look(ctx)
		if ctx.Err() != nil {
			return
		}
		if text != updates {
			updates, moved = text, time.Now()
		}
		now.asked, now.slowest, now.still = now.asked+1, max(now.slowest, slowest), max(now.still, time.Since(moved))
		if now.problem == nil {
			now.problem = err
		}
		select {
		case b.told <- now:
			now = seen{}
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return
		}
	}
}

// look returns the peer's counter as the victim reports it, and the duration of the slower of two
// requests.
func (b *beside) look(ctx context.Context) (updates string, slower time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	get := func(address string) *apiv1.Reading {
		began := time.Now()
		reading, problem := b.client.Tree.Get(ctx, &apiv1.GetRequest{Address: address})
		slower, err = max(slower, time.Since(began)), errors.Join(err, problem)
		return reading
	}
	if state := get("/links/berlin:state").GetValue().GetStringValue(); state != "up" {
		err = errors.Join(err, fmt.Errorf("the neighbour's link is %q", state))
	}
	counted := get("/sites/berlin/devices/sim:updates")
	if counted.GetQuality() != "good" {
		err = errors.Join(err, fmt.Errorf("the neighbour's samples are %q %s", counted.GetQuality(), counted.GetReason()))
	}
	return counted.GetValue().String(), slower, err
}

// saw returns the observations since the last call, which include at least one response.
func (b *beside) saw() seen { return <-b.told }

// broken describes the violated expectation, or returns "".
func (s seen) broken() string {
	switch {
	case s.problem != nil:
		return s.problem.Error()
	case s.slowest > mostWait():
		return fmt.Sprintf("an answer took %s", s.slowest)
	case s.still > mostWait():
		return fmt.Sprintf("the neighbour's samples stood still for %s", s.still)
	}
	return ""
}
