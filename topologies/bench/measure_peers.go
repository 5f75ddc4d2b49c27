package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// peer is a chain of servers of another product: messages are published at the first and counted at
// the last.
type peer struct {
	servers            []*process // the one at the edge first
	first, last        string     // where clients connect
	publish, subscribe string     // roles of the clients
}

// startPeerChain starts a chain of servers. begin starts one, which accepts lower servers at leaves and
// connects to above.
func startPeerChain(hops int, publish, subscribe string, begin func(number int, clients, leaves, above string) (*process, error)) (*peer, error) {
	p := &peer{publish: publish, subscribe: subscribe}
	above := ""
	for number := hops; number >= 0; number-- {
		clients, err := freeAddress()
		if err != nil {
			return nil, errors.Join(err, p.stop())
		}
		leaves := ""
		if number > 0 {
			if leaves, err = freeAddress(); err != nil {
				return nil, errors.Join(err, p.stop())
			}
		}
		server, err := begin(number, clients, leaves, above)
		if err != nil {
			return nil, errors.Join(err, p.stop())
		}
		p.servers = append([]*process{server}, p.servers...)
		for _, address := range []string{clients, leaves} {
			if address == "" {
				continue
			}
			if err := awaitListening(address); err != nil {
				return nil, errors.Join(err, p.stop())
			}
		}
		if above == "" {
			p.last = clients
		}
		p.first, above = clients, leaves
	}
	time.Sleep(time.Second) // each connects to the one above it
	return p, nil
}

func (p *peer) stop() error {
	for _, server := range p.servers {
		server.stop()
	}
	return nil
}

// trial publishes at a rate at the first server and counts at the last.
func (p *peer) trial(rate float64, duration time.Duration, latency bool) (seen arrivalStats, used time.Duration, err error) {
	var sent publisherReport
	subscriber, err := start(p.subscribe, "-address", p.last, fmt.Sprintf("-latency=%v", latency), "-for", duration.String())
	if err != nil {
		return seen, 0, err
	}
	defer subscriber.stop()
	if _, err := subscriber.readLine(); err != nil {
		return seen, 0, err
	}
	time.Sleep(300 * time.Millisecond) // let the subscription reach the edge
	pids := []int{subscriber.pid()}
	for _, server := range p.servers {
		pids = append(pids, server.pid())
	}
	before, err := cpuOf(pids...)
	if err != nil {
		return seen, 0, err
	}
	publisher, err := start(p.publish, "-address", p.first, "-rate", fmt.Sprint(rate), "-for", duration.String())
	if err != nil {
		return seen, 0, err
	}
	err = publisher.readJSON(&sent)
	publisher.stop()
	if err != nil {
		return seen, 0, err
	}
	if err := subscriber.readJSON(&seen); err != nil {
		return seen, 0, err
	}
	after, err := cpuOf(pids...)
	seen.Missed = sent.Sent - min(sent.Sent, seen.Count)
	return seen, after - before + publisher.cmd.ProcessState.UserTime() + publisher.cmd.ProcessState.SystemTime(), err
}

// measure finds the highest rate that a peer sustains, with the same search as for nodes. The
// search begins at the peer's full speed.
func (p *peer) measure(what string, want map[string]bool, duration time.Duration) (r result, err error) {
	defer func() { err = errors.Join(err, p.stop()) }()
	var trial trialFunc = p.trial
	if want["P1"] || want["P3"] {
		var seen arrivalStats
		if seen, _, err = trial(0, duration, false); err == nil {
			r, err = trial.highestSustained(max(seen.Rate, 1000), duration)
		}
	}
	if err == nil && want["P2"] {
		r.p50, r.p99, err = trial.latency()
	}
	if err != nil {
		return r, fmt.Errorf("%s: %w", what, err)
	}
	return r, nil
}

// startNATS starts a NATS server with leaf nodes below it.
func startNATS(dir string, hops int) (*peer, error) {
	if _, _, err := natsTLS(dir); err != nil {
		return nil, err
	}
	return startPeerChain(hops, "nats-publisher", "nats-subscriber", func(_ int, clients, leaves, above string) (*process, error) {
		return start("nats-server", "-dir", dir, "-address", clients, "-leaf", leaves, "-remote", above)
	})
}

var errNoMosquitto = errors.New("mosquitto is not installed; `make peers` installs it")

// startMosquitto starts a mosquitto broker with bridges up to it. Like NATS's leaf nodes, the bridges
// use mutual TLS.
func startMosquitto(dir string, hops int) (*peer, error) {
	program, err := exec.LookPath("mosquitto")
	if err != nil {
		if program, err = exec.LookPath("/usr/sbin/mosquitto"); err != nil {
			return nil, errNoMosquitto
		}
	}
	if _, _, err := natsTLS(dir); err != nil {
		return nil, err
	}
	pem := filepath.Join(dir, "nats.pem")
	return startPeerChain(hops, "mqtt-publisher", "mqtt-subscriber", func(number int, clients, leaves, above string) (*process, error) {
		file := filepath.Join(dir, fmt.Sprintf("mosquitto-%d.conf", number))
		if err := os.WriteFile(file, []byte(mosquittoConfig(pem, number, clients, leaves, above)), 0o600); err != nil {
			return nil, err
		}
		return startProgram(io.Discard, program, "-c", file) // it warns about running as root
	})
}

func mosquittoConfig(pem string, number int, clients, leaves, above string) string {
	listener := func(address string) string {
		host, port, _ := strings.Cut(address, ":")
		return "listener " + port + " " + host + "\n"
	}
	// Queues are unlimited: by default the broker drops messages once a subscriber is 1,000 behind.
	text := "user root\nallow_anonymous true\nlog_type error\nlog_dest stderr\nmax_queued_messages 0\nmax_inflight_messages 0\nset_tcp_nodelay true\n" + listener(clients)
	if leaves != "" {
		text += listener(leaves) + fmt.Sprintf("cafile %s\ncertfile %s\nkeyfile %s\nrequire_certificate true\ntls_version tlsv1.3\n", pem, pem, pem)
	}
	if above != "" {
		text += fmt.Sprintf("connection up\naddress %s\ntopic bench/# out 0\nremote_clientid bridge-%d\ncleansession true\nnotifications false\n"+
			"bridge_cafile %s\nbridge_certfile %s\nbridge_keyfile %s\nbridge_tls_version tlsv1.3\nrestart_timeout 1\n", above, number, pem, pem, pem)
	}
	return text
}
