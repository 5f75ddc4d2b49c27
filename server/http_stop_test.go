package server

import (
	"crypto/tls"
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"

	"connectrpc.com/connect"
)

// TestStreamsEndWithTheNode checks that watchers learn that the node is stopping, over each interface
// and HTTP version, and can distinguish that from a broken connection.
func TestStreamsEndWithTheNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	old := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: n.roots, NextProtos: []string{"http/1.1"}}}}
	t.Cleanup(old.CloseIdleConnections)
	streams := map[string]*eventStream{
		"a watch over HTTP/1.1": n.events(old, n.token, "/system:name"), "a watch over HTTP/2": n.events(n.client, n.token, "/system:name"),
		"a tail": n.eventsOf(n.client, n.token, "/tail", ""),
	}
	for name, s := range streams {
		if s.status != http.StatusOK {
			t.Fatalf("%s: %d", name, s.status)
		}
	}
	watched, followed := n.watch(n.token, "/system:name"), n.follow(n.token, "/system")
	watched.next()
	followed.next()
	if err := n.stop(); err != nil {
		t.Error(err)
	}
	for name, s := range streams {
		var p rest.Problem
		if e := s.until(`"unavailable"`); e.name != "problem" || json.Unmarshal([]byte(e.data), &p) != nil || p.Status != http.StatusServiceUnavailable || p.Detail != "the node is stopping" {
			t.Errorf("%s ends with %+v", name, e)
		}
	}
	for name, err := range map[string]error{"a watch over gRPC": watched.end(), "following over gRPC": followed.end()} {
		if connect.CodeOf(err) != connect.CodeUnavailable || !strings.Contains(err.Error(), "the node is stopping") {
			t.Errorf("%s ends with %v", name, err)
		}
	}
}
