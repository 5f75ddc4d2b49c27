package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// measureEtcd returns the rate of puts to the leader of three etcd members with default settings.
func measureEtcd(ctx context.Context, dir string, lasts time.Duration) (float64, error) {
	program, err := exec.LookPath("etcd")
	if err != nil {
		return 0, fmt.Errorf("install the Debian package etcd-server: %w", err)
	}
	addresses, err := freeAddresses(6)
	if err != nil {
		return 0, err
	}
	clients, peers := addresses[:3], addresses[3:]
	var initial []string
	for i, peer := range peers {
		initial = append(initial, fmt.Sprintf("m%d=http://%s", i, peer))
	}
	for i := range peers {
		name, client, peer := fmt.Sprint("m", i), "http://"+clients[i], "http://"+peers[i]
		p, err := startProgram(io.Discard, program, "--name", name, "--data-dir", filepath.Join(dir, name), "--initial-cluster", strings.Join(initial, ","),
			"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)
		if err != nil {
			return 0, err
		}
		defer p.stop()
	}
	// Each member is tried in turn, and the fastest counts: that is the leader.
	best := 0.0
	for _, address := range clients {
		rate, err := etcdRate(ctx, address, lasts)
		if err != nil {
			return 0, fmt.Errorf("etcd: %w", err)
		}
		best = max(best, rate)
	}
	return best, nil
}

func etcdRate(ctx context.Context, address string, lasts time.Duration) (float64, error) {
	conns := make([]*grpc.ClientConn, clusterConnections)
	for i := range conns {
		var err error
		if conns[i], err = grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy()); err != nil {
			return 0, err
		}
		defer conns[i].Close()
	}
	// A PutRequest has the key in field 1 and the value in field 2, which spares a client library.
	put := func(ctx context.Context, writer int) error {
		raw := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), fmt.Sprint("/devices/w", writer, ":poll_interval"))
		raw = protowire.AppendString(protowire.AppendTag(raw, 2, protowire.BytesType), "1h0m0.001s")
		request := &emptypb.Empty{}
		request.ProtoReflect().SetUnknown(raw)
		return conns[writer%len(conns)].Invoke(ctx, "/etcdserverpb.KV/Put", request, &emptypb.Empty{}, grpc.WaitForReady(true))
	}
	if err := retry(ctx, func(ctx context.Context) error { return put(ctx, 0) }); err != nil {
		return 0, err
	}
	return writeRate(ctx, lasts, put)
}

func freeAddresses(count int) (addresses []string, err error) {
	for range count {
		l, problem := net.Listen("tcp", "127.0.0.1:0")
		if err = errors.Join(err, problem); problem == nil {
			defer l.Close()
			addresses = append(addresses, l.Addr().String())
		}
	}
	return addresses, err
}
