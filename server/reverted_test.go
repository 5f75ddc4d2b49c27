package server

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/server/internal/core/config"

	"github.com/hashicorp/go-hclog"
)

func TestRevertedNodeBeginsAnEpochOnlyIfItsClockConfirmsIt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	berlin := makeNode(t, "berlin")
	berlin.stop()
	var off atomic.Int64
	file := config.File{Name: "berlin", Data: berlin.dir}
	file.Listeners.API, file.Listeners.Links = "127.0.0.1:0", porttest.Reserve(t)
	s, err := NewServer(config.Config{File: file, Logger: hclog.NewNullLogger(), Now: func() time.Time { return time.Now().Add(time.Duration(off.Load())) }})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- s.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	berlin.until("it runs", func() bool { return s.node.Load() != nil })
	first := s.node.Load()
	sent, chain := first.tree.ChangeHead(), first.store.ChangeChain()

	first.peers.Reverted.Store(true)
	time.Sleep(2 * revertedEvery)
	if s.node.Load() != first {
		t.Fatal("a consumer's claim has restarted the node")
	}
	off.Store(int64(time.Hour))
	berlin.until("it has restarted", func() bool { return s.node.Load() != nil && s.node.Load() != first })
	sent = max(sent, chain.Last().First)
	if common := chain.Common(sent, s.node.Load().store.ChangeChain()); common >= sent {
		t.Errorf("a consumer at change %d would resume without comparing", sent)
	}
}
