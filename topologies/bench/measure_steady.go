package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// STEADY: a node takes P6's lines as fast as it can, and then at a share of that rate for a long time.
const (
	steadyShare  = 0.8
	steadyRounds = 300 // times -for, so 15 minutes
	segmentMiB   = 320 // a segment is sealed at the first checkpoint above 256 MiB
)

type steadyResult struct {
	highest, achieved float64 // lines a second
	lines             int
	took, cpu         time.Duration
	backlog, resident []float64 // MiB, once a second
}

func measureSteady(ctx context.Context, o *options) (*steadyResult, error) {
	r, lines := &steadyResult{}, cmp.Or(o.events, logLines)
	messages, err := messagesIn(o.logs)
	if err != nil {
		return nil, err
	}
	return r, inDirectory(func(dir string) error {
		text := filepath.Join(dir, "lines.log")
		if err := writeLogLines(text, messages, lines); err != nil {
			return err
		}
		n, err := startNode(ctx, dir, "steady", o.profile)
		if err != nil {
			return err
		}
		defer n.stop()
		address, err := listenForLogs(ctx, n)
		if err != nil {
			return err
		}
		_, indexed, err := sendLogs(ctx, n, address, text, lines)
		if err != nil {
			return err
		}
		r.highest = float64(lines) / indexed.Seconds()

		if err := r.runSteady(ctx, n, address, text, steadyRounds*o.lasts); err != nil {
			return err
		}
		if err := awaitMetric(ctx, n, metricLinesStored, func(count float64) bool { return count >= float64(lines+r.lines) }); err != nil {
			return err
		}
		return errors.Join(pause(ctx, time.Second), countLines(ctx, n, uint64(lines+r.lines), "source", "")) // the metric includes the node's own events
	})
}

// runSteady sends lines at the steady rate, and watches the node meanwhile.
func (r *steadyResult) runSteady(ctx context.Context, n *node, address, text string, duration time.Duration) error {
	before, _ := cpu(n.pid())
	began := time.Now()
	work, ctx := errgroup.WithContext(ctx)
	work.Go(func() (err error) {
		r.lines, err = sendPaced(ctx, text, address, steadyShare*r.highest, duration)
		r.took = time.Since(began)
		return err
	})
	work.Go(func() error {
		for time.Since(began) < duration {
			backlog, err := metricOf(ctx, n, metricBacklog)
			resident, _, memoryErr := memory(n.pid())
			if err := errors.Join(err, memoryErr, pause(ctx, time.Second)); err != nil {
				return err
			}
			r.backlog = append(r.backlog, backlog/(1<<20))
			r.resident = append(r.resident, float64(resident>>20))
		}
		return nil
	})

	err := work.Wait()
	after, _ := cpu(n.pid())
	r.cpu = after - before
	r.achieved = float64(r.lines) / r.took.Seconds()
	return err
}

// sendPaced sends the lines of a file over and over at a rate, and returns how many it has sent.
func sendPaced(ctx context.Context, name, address string, rate float64, duration time.Duration) (sent int, err error) {
	file, err := os.Open(name)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return 0, err
	}
	defer conn.Close()

	in := bufio.NewReaderSize(file, 1<<20)
	out := bufio.NewWriterSize(conn, 256<<10)
	for began := time.Now(); err == nil && time.Since(began) < duration; {
		for due := min(int(rate*time.Since(began).Seconds()), sent+int(rate)); sent < due && err == nil; {
			var line []byte
			if line, err = in.ReadSlice('\n'); errors.Is(err, io.EOF) {
				_, err = file.Seek(0, io.SeekStart)
			} else if err == nil {
				_, err = out.Write(line)
				sent++
			}
		}
		err = errors.Join(err, out.Flush(), pause(ctx, 10*time.Millisecond))
	}
	return sent, err
}

// thirds applies a function to each third of the samples.
func thirds(samples []float64, aggregate func([]float64) float64) (each [3]float64) {
	for i := range each {
		from := i * len(samples) / 3
		each[i] = aggregate(samples[from:max((i+1)*len(samples)/3, from+1)])
	}
	return each
}

func (r *steadyResult) report() {
	fmt.Printf("STEADY  %d lines in %s, all counted: %.0f/s, %.0f %% of the highest rate of %.0f/s, %.1f us of CPU time each (target: %.0f %%): %s\n",
		r.lines, r.took.Round(time.Second), r.achieved, 100*r.achieved/r.highest, r.highest, micros(r.cpu)/float64(r.lines), 100*steadyShare,
		verdictOf(r.achieved >= 0.99*steadyShare*r.highest))

	backlog := thirds(r.backlog, slices.Max)
	resident := thirds(r.resident, median)
	fmt.Printf("STEADY  largest compaction backlog in each third: %.0f MiB (target: the last within one segment of the first): %s\n",
		backlog, verdictOf(backlog[2] <= backlog[0]+segmentMiB))
	fmt.Printf("STEADY  median resident memory in each third: %.0f MiB (target: the last within 10 %% of the first): %s\n",
		resident, verdictOf(resident[2] <= 1.1*resident[0]))
}
