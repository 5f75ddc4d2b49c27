package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

var errNoNfcapd = errors.New("nfcapd is not installed; Debian has it in the package nfdump")

// startNfcapd starts nfcapd with its defaults, except that its socket gets the buffer of a node's.
func startNfcapd(ctx context.Context, dir string) (*flowCollector, error) {
	program, err := exec.LookPath("nfcapd")
	if err != nil {
		return nil, errNoNfcapd
	}
	dir = filepath.Join(dir, "nfcapd")
	address, err := freeAddress()
	if err := errors.Join(err, os.Mkdir(dir, 0o700)); err != nil {
		return nil, err
	}

	host, port, _ := net.SplitHostPort(address)
	p, err := startProgram(io.Discard, program, "-b", host, "-p", port, "-w", dir, "-B", fmt.Sprint(8<<20))
	if err != nil {
		return nil, err
	}
	return &flowCollector{process: p, name: "nfcapd", address: address, finish: func() (r flowsCollected, err error) {
		p.stop() // it completes its file
		r.cpu = p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()
		if r.flowTotals, err = nfdumpTotals(ctx, dir); err != nil {
			return r, err
		}
		size, err := sizeOf(dir)
		r.stores = fmt.Sprintf("every record, in %.0f bytes each", float64(size)/float64(r.records))
		return r, err
	}}, nil
}

func nfdumpTotals(ctx context.Context, dir string) (t flowTotals, err error) {
	out, err := exec.CommandContext(ctx, "nfdump", "-R", dir, "-N", "-s", "proto").CombinedOutput()
	if err == nil {
		_, summary, _ := strings.Cut(string(out), "Summary: ")
		_, err = fmt.Sscanf(summary, "total flows: %d, total bytes: %d", &t.records, &t.bytes)
	}
	if err != nil {
		return t, fmt.Errorf("nfdump: %w: %s", err, out)
	}
	return t, nil
}
