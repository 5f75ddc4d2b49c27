package main

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
)

// relay passes TCP connections on to one address, and counts their payload in both directions.
type relay struct {
	address string
	bytes   atomic.Int64
	stop    func() // closes all connections, and waits for them
}

func startRelay(ctx context.Context, to string) (*relay, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	r := &relay{address: listener.Addr().String(), stop: func() {
		cancel()
		_ = listener.Close()
		running.Wait()
	}}
	running.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			running.Go(func() { r.proxy(ctx, client, to) })
		}
	})
	return r, nil
}

// proxy copies in both directions until one of them or ctx ends.
func (r *relay) proxy(ctx context.Context, client net.Conn, to string) {
	server, err := (&net.Dialer{}).DialContext(ctx, "tcp", to)
	if err != nil {
		_ = client.Close()
		return
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var copying sync.WaitGroup
	for from, into := range map[net.Conn]net.Conn{client: server, server: client} {
		copying.Go(func() {
			defer cancel()
			_, _ = io.Copy(into, io.TeeReader(from, r))
		})
	}

	<-ctx.Done()
	_ = client.Close()
	_ = server.Close()
	copying.Wait()
}

// Write counts p.
func (r *relay) Write(p []byte) (int, error) {
	r.bytes.Add(int64(len(p)))
	return len(p), nil
}
