package failover

import (
	"sync"

	"github.com/hashicorp/raft"
)

// maxUnread is how many responses a pipeline buffers after the Raft library has stopped reading them.
// Before each further request, the library ends the pipeline with a probability of at least a third.
const maxUnread = 128

// AppendEntriesPipeline implements raft.Transport. After a refusal the library reads no more
// responses, but may send further requests. Its own pipeline then deadlocks: the follower gets only
// heartbeats, and this member can never stop (hashicorp/raft#612).
func (t *transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, err
	}
	p := &pipeline{AppendPipeline: inner, responses: make(chan raft.AppendFuture, maxUnread), closed: make(chan struct{})}
	go p.drain()
	return p, nil
}

// pipeline buffers responses, without allowing more requests in flight.
type pipeline struct {
	raft.AppendPipeline
	responses chan raft.AppendFuture
	closing   sync.Once
	closed    chan struct{}
}

// drain passes responses on until the pipeline is closed. It closes one that nobody reads.
func (p *pipeline) drain() {
	defer p.Close()
	for len(p.responses) < maxUnread {
		select {
		case response := <-p.AppendPipeline.Consumer():
			p.responses <- response
		case <-p.closed:
			return
		}
	}
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.closing.Do(func() { close(p.closed) })
	return p.AppendPipeline.Close()
}
