package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/twmb/franz-go/pkg/kfake"
)

func (p *optionProbe) sinkToParquet(ctx context.Context, data string) (err error) {
	if p.exported, err = os.MkdirTemp("", "parquet"); err != nil {
		return err
	}
	return p.create(ctx, p.edge(), optionSink, "parquet-sink", "sent", map[string]string{"data": data, "directory": p.exported})
}

func (p *optionProbe) sinkToKafka(ctx context.Context, data string) error {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "banyan."+data))
	if err != nil {
		return err
	}
	p.onClose(cluster.Close)

	settings := map[string]string{"data": data, "address": cluster.ListenAddrs()[0], "tls": "false"}
	return p.create(ctx, p.edge(), optionSink, "kafka-sink", "sent", settings)
}

func (p *optionProbe) sinkToNATS(ctx context.Context, data string) error {
	address, err := freeAddress()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "nats")
	if err != nil {
		return err
	}
	server, err := start("synced-jetstream", "-dir", dir, "-address", address)
	if err != nil {
		return err
	}
	p.onClose(server.stop)

	stream := jetstream.StreamConfig{Name: "OUT", Subjects: []string{"banyan." + data}, Storage: jetstream.MemoryStorage, MaxMsgs: 1000}
	if err := retry(ctx, func(ctx context.Context) error { return makeStream(ctx, address, stream) }); err != nil {
		return err
	}
	return p.create(ctx, p.edge(), optionSink, "nats-sink", "sent", map[string]string{"data": data, "address": address, "tls": "false"})
}

func (p *optionProbe) sinkToPostgres(ctx context.Context, data string) error {
	address, err := freeAddress()
	if err != nil {
		return err
	}
	server, err := startPostgres(address)
	if err != nil {
		return err
	}
	p.onClose(func() { _ = errors.Join(server.Process.Signal(syscall.SIGQUIT), server.Wait()) })

	settings := map[string]string{"data": data, "address": address, "tls": "false", "username": "banyan", "password": "unused", "database": "postgres"}
	return p.create(ctx, p.edge(), optionSink, "postgres-sink", "sent", settings)
}

// startPostgres starts Debian's PostgreSQL with a new database. It may not answer yet.
func startPostgres(address string) (*exec.Cmd, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if len(found) == 0 {
		return nil, errors.New("the package postgresql is missing")
	}
	home, owner, err := postgresHome()
	if err != nil {
		return nil, err
	}
	command := func(program string, arguments ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(found[len(found)-1], program), arguments...)
		cmd.Dir = home
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: owner, Pdeathsig: syscall.SIGQUIT}
		return cmd
	}

	out, err := command("initdb", "-D", "data", "-U", "banyan", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync").CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("initdb: %w: %s", err, out)
	}
	host, port, _ := net.SplitHostPort(address)
	server := command("postgres", "-D", "data", "-h", host, "-p", port, "-k", "", "-c", "fsync=off")
	return server, server.Start()
}

// postgresHome makes a directory for PostgreSQL. Since that refuses to run as root, it also returns
// the user to run it as, or nil for this one.
func postgresHome() (home string, owner *syscall.Credential, err error) {
	if home, err = os.MkdirTemp("", "postgres"); err != nil || os.Getuid() != 0 {
		return home, nil, err
	}
	account, err := user.Lookup("postgres")
	if err != nil {
		return "", nil, err
	}
	uid, _ := strconv.Atoi(account.Uid)
	gid, _ := strconv.Atoi(account.Gid)

	if err := os.Chmod(filepath.Dir(home), 0o711); err != nil { // the directory that useTempRoot has made
		return "", nil, err
	}
	return home, &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, os.Chown(home, uid, gid)
}
