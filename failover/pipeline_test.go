package failover

import (
	"net"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A sender that blocks makes synctest report a deadlock.
func TestUnreadPipelineDoesNotBlockItsSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		incoming := newHandoff(memberAddress("m"))
		loop := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Logger: hclog.NewNullLogger(),
			Stream: streamLayer{incoming, func(raft.ServerID) (net.Conn, error) {
				near, far := net.Pipe()
				incoming.offer(t.Context(), far)
				return near, nil
			}},
		})
		defer loop.Close()
		go func() {
			for {
				select {
				case call := <-loop.Consumer():
					call.Respond(&raft.AppendEntriesResponse{}, nil)
				case <-t.Context().Done():
					return
				}
			}
		}()

		p, err := (&transport{NetworkTransport: loop}).AppendEntriesPipeline("m", "m")
		sent := 0
		for ; err == nil; sent++ {
			_, err = p.AppendEntries(&raft.AppendEntriesRequest{PrevLogEntry: 1}, &raft.AppendEntriesResponse{})
		}
		if sent <= maxUnread || len(p.Consumer()) != maxUnread {
			t.Errorf("it failed after %d requests: %v", sent, err)
		}
	})
}
