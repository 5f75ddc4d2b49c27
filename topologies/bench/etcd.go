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

// measureEtcd measures puts to the leader of three etcd members with default settings.
func measureEtcd(ctx context.Context, dir string, duration time.Duration) (writeLoad, error) {
	program, err := exec.LookPath("etcd")
	if err != nil {
		return writeLoad{}, fmt.Errorf("install the Debian package etcd-server: %w", err)
	}
	addresses, err := freeAddresses(6)
	if err != nil {
		return writeLoad{}, err
	}
	clients, peers := addresses[:3], addresses[3:]
	var initial []string
	for i, peer := range peers {
		initial = append(initial, fmt.Sprintf("m%d=http://%s", i, peer))
	}
	var members []int
	for i := range peers {
		name := fmt.Sprint("m", i)
		client := "http://" + clients[i]
		peer := "http://" + peers[i]
		p, err := startProgram(io.Discard, program, "--name", name, "--data-dir", filepath.Join(dir, name), "--initial-cluster", strings.Join(initial, ","),
			"--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)
		if err != nil {
			return writeLoad{}, err
		}
		defer p.stop()
		members = append(members, p.pid())
	}
	// Each member is tried in turn, and the fastest counts: that is the leader.
	var best writeLoad
	for _, address := range clients {
		load, err := etcdLoad(ctx, address, members, duration)
		if err != nil {
			return writeLoad{}, fmt.Errorf("etcd: %w", err)
		}
		if load.rate > best.rate {
			best = load
		}
	}
	return best, nil
}

func etcdLoad(ctx context.Context, address string, members []int, duration time.Duration) (writeLoad, error) {
	conns := make([]*grpc.ClientConn, clusterConnections)
	for i := range conns {
		var err error
		if conns[i], err = grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithNoProxy()); err != nil {
			return writeLoad{}, err
		}
		defer conns[i].Close()
	}
	// A PutRequest has the key in field 1 and the value in field 2. Encoding it by hand avoids a client library.
	put := func(ctx context.Context, writer int) error {
		raw := protowire.AppendString(protowire.AppendTag(nil, 1, protowire.BytesType), fmt.Sprint("/devices/w", writer, ":poll_interval"))
		raw = protowire.AppendString(protowire.AppendTag(raw, 2, protowire.BytesType), "1h0m0.001s")
		request := &emptypb.Empty{}
		request.ProtoReflect().SetUnknown(raw)
		return conns[writer%len(conns)].Invoke(ctx, "/etcdserverpb.KV/Put", request, &emptypb.Empty{}, grpc.WaitForReady(true))
	}
	if err := retry(ctx, func(ctx context.Context) error { return put(ctx, 0) }); err != nil {
		return writeLoad{}, err
	}
	return measureWrites(ctx, duration, members, put)
}

func freeAddresses(count int) (addresses []string, err error) {
	for range count {
		l, problem := net.Listen("tcp", "127.0.0.1:0")
		err = errors.Join(err, problem)
		if problem == nil {
			defer l.Close()
			addresses = append(addresses, l.Addr().String())
		}
	}
	return addresses, err
}
