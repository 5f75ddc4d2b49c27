package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"banyan/proto/apiv1"
)

// P6: one node stores syslog lines that arrive over TCP. Counts are compared with grep on the raw
// text, and the search by a word with the release.
const (
	logLines     = 3_000_000
	logWord      = "Failed"
	logSubstring = "nvalid user"
	releaseLines = 300_000 // the search that is compared takes as long in any number of lines
	logsWithin   = 15 * time.Minute

	maxBytesPerEvent  = 60
	maxSubstringRatio = 2.0 // of grep's time
	maxBySourceRatio  = 0.1
	minIndexedShare   = 0.8 // of the storing rate
)

// logsResult holds times in seconds, one for each repetition.
type logsResult struct {
	lines               int
	matches             uint64 // lines with the substring, according to grep
	grep                []float64
	ours, release       loadedLogs
	substring, bySource []float64
	uncompacted         []float64     // the substring count before the newest segment is compacted too
	substringCPU        time.Duration // of one count
	peak                string        // resident memory of the node
	peer                victoriaLogs
	peerProblem         error
}

// loadedLogs is what is measured of both programs.
type loadedLogs struct {
	stored, indexed time.Duration // since the first line was sent
	newest          []float64
	bytes           int64
}

func measureLogs(ctx context.Context, o *options) (*logsResult, error) {
	r := &logsResult{lines: cmp.Or(o.events, logLines)}
	messages, err := messagesIn(o.logs)
	if err != nil {
		return nil, err
	}
	return r, inDirectory(func(dir string) error {
		current, release, err := buildPrograms(ctx, dir, o)
		if err != nil {
			return err
		}
		text := filepath.Join(dir, "lines.log")
		if err := writeLogLines(text, messages, r.lines); err != nil {
			return err
		}
		if r.grep, err = timeRuns(3, func() error { return r.runGrep(ctx, text) }); err != nil {
			return err
		}
		if r.ours, err = r.load(ctx, dir, "current", current, text, r.lines, r.timeCounts); err != nil {
			return err
		}
		r.peer, r.peerProblem = r.loadVictoriaLogs(ctx, dir, text)
		if err := writeLogLines(text, messages, min(r.lines, releaseLines)); err != nil {
			return err
		}
		r.release, err = r.load(ctx, dir, "release", release, text, min(r.lines, releaseLines), func(context.Context, *node) error { return nil })
		return err
	})
}

func timeRuns(runs int, do func() error) (seconds []float64, err error) {
	for range runs {
		began := time.Now()
		if err := do(); err != nil {
			return nil, err
		}
		seconds = append(seconds, time.Since(began).Seconds())
	}
	return seconds, nil
}

func (r *logsResult) runGrep(ctx context.Context, text string) error {
	out, err := exec.CommandContext(ctx, "grep", "-cF", logSubstring, text).Output()
	if err != nil {
		return fmt.Errorf("grep: %w", err)
	}
	r.matches, err = strconv.ParseUint(strings.TrimSpace(string(out)), 10, 64)
	return err
}

// load has a program store the text, runs more, and times the search by a word.
func (r *logsResult) load(ctx context.Context, dir, name, program, text string, lines int, more func(context.Context, *node) error) (l loadedLogs, err error) {
	n, err := startProduct(ctx, dir, name, program)
	if err != nil {
		return l, err
	}
	defer n.stop()
	if l.stored, l.indexed, err = sendLogs(ctx, n, text, lines); err != nil {
		return l, err
	}
	fmt.Fprintf(os.Stderr, "  %s: stored after %.1f s, indexed after %.1f s\n", name, l.stored.Seconds(), l.indexed.Seconds())
	if err := more(ctx, n); err != nil {
		return l, err
	}
	l.newest, err = timeRuns(9, func() error {
		found, err := n.events.Search(ctx, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Text: logWord}, Newest: true, Limit: 100})
		if err == nil && len(found.GetEvents()) != 100 {
			err = fmt.Errorf("found %d events with the word %s, not 100", len(found.GetEvents()), logWord)
		}
		return err
	})
	if err != nil {
		return l, err
	}
	n.stop() // checkpoints the write-ahead logs, which are not part of the lasting size
	l.bytes, err = sizeOf(n.dir)
	return l, err
}

// sendLogs sends the text to a new syslog device and waits until it is stored, and then indexed.
func sendLogs(ctx context.Context, n *node, text string, lines int) (stored, indexed time.Duration, err error) {
	for address, value := range map[string]string{"/system:api_rate": "0", "/events:max_bytes": fmt.Sprint(int64(100) << 30)} {
		if _, err := n.trees.Set(ctx, &apiv1.SetRequest{Address: address, Text: value}); err != nil {
			return 0, 0, err
		}
	}
	address, err := freeAddress()
	if err != nil {
		return 0, 0, err
	}
	if _, err := n.trees.Create(ctx, &apiv1.CreateRequest{Path: "/devices/log", Kind: "syslog", Texts: map[string]string{"tcp": address, "udp": ""}}); err != nil {
		return 0, 0, err
	}
	if err := reachable(address); err != nil {
		return 0, 0, err
	}
	began := time.Now()
	if err := sendFile(text, address); err != nil {
		return 0, 0, err
	}
	await := func(variable string, done func(string) bool) (time.Duration, error) {
		for ; ; time.Sleep(50 * time.Millisecond) {
			value, err := n.variable(ctx, variable)
			if err != nil || done(value) {
				return time.Since(began), err
			}
			if time.Since(began) > logsWithin {
				return 0, fmt.Errorf("%s is still %s after %s", variable, value, logsWithin)
			}
		}
	}
	if stored, err = await("/events:info", func(value string) bool { count, _ := strconv.Atoi(value); return count >= lines }); err != nil {
		return 0, 0, err
	}
	indexed, err = await("/events:unindexed", func(value string) bool { return value == "0s" })
	return stored, indexed, err
}

func sendFile(name, address string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	_, err = io.Copy(conn, file)
	return errors.Join(err, conn.Close())
}

// timeCounts compacts the log and times the two counts. A wrong or partial count is an error, however fast it was.
func (r *logsResult) timeCounts(ctx context.Context, n *node) (err error) {
	count := func(runs int, want uint64, by, where string) ([]float64, error) {
		return timeRuns(runs, func() error {
			answer, err := n.events.Count(ctx, &apiv1.CountRequest{Filter: &apiv1.EventFilter{Name: "message", Where: where}, By: by, Timeout: "60s"})
			if err == nil && answer.GetTotal() != want {
				err = fmt.Errorf("counted %d events by %q where %q, not %d", answer.GetTotal(), by, where, want)
			}
			return err
		})
	}
	contains := fmt.Sprintf("message.contains(%q)", logSubstring)
	if r.uncompacted, err = count(1, r.matches, "", contains); err != nil {
		return err
	}
	if _, err := n.trees.Call(ctx, &apiv1.CallRequest{Path: "/events", Function: "compact"}); err != nil {
		return err
	}
	if r.bySource, err = count(5, uint64(r.lines), "source", ""); err != nil {
		return err
	}
	before, _ := cpu(n.pid())
	r.substring, err = count(5, r.matches, "", contains)
	after, _ := cpu(n.pid())
	r.substringCPU = (after - before) / 5
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.pid())) // only Linux has it
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	r.peak, _, _ = strings.Cut(strings.TrimSpace(peak), "\n")
	return err
}

func sizeOf(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			total += info.Size()
		}
		return err
	})
	return total, err
}

func (r *logsResult) report() {
	lines, grep := float64(r.lines), median(r.grep)
	size := float64(r.ours.bytes) / lines
	fmt.Printf("P6  %d syslog lines on disk, compacted: %.0f bytes each, the release %.0f (target: at most %d): %s\n",
		r.lines, size, float64(r.release.bytes)/min(lines, releaseLines), maxBytesPerEvent, verdictOf(size <= maxBytesPerEvent))
	compare := func(what string, seconds []float64, limit float64) {
		ratio := median(seconds) / grep
		fmt.Printf("P6  count by %s: %.0f ms, %.2f times the %.0f ms of grep -cF (target: at most %g): %s\n",
			what, 1e3*median(seconds), ratio, 1e3*grep, limit, verdictOf(ratio <= limit))
	}
	compare("a substring", r.substring, maxSubstringRatio)
	compare("source", r.bySource, maxBySourceRatio)
	fmt.Printf("P6  newest 100 by a word: %.1f ms, the release %.1f ms (target: no slower, within 10 %%): %s\n",
		1e3*median(r.ours.newest), 1e3*median(r.release.newest), verdictOf(noSlower(r.ours.newest, r.release.newest)))
	share := r.ours.stored.Seconds() / r.ours.indexed.Seconds()
	fmt.Printf("P6  stored %.0f/s, indexed %.0f/s: %.0f %% of the storing rate (target: at least %.0f %%): %s\n",
		lines/r.ours.stored.Seconds(), lines/r.ours.indexed.Seconds(), 100*share, 100*minIndexedShare, verdictOf(share >= minIndexedShare))
	fmt.Printf("P6  count by a substring: %.0f ns of CPU a line; before /events:compact %.0f ms; peak resident memory: %s\n",
		float64(r.substringCPU)/lines, 1e3*median(r.uncompacted), r.peak)
	if v := &r.peer; r.peerProblem == nil {
		fmt.Printf("P6  VictoriaLogs, without fsync: %.0f bytes each, stored %.0f/s, count by a substring %.0f ms, by source %.0f ms, newest 100 by a word %.0f ms\n",
			float64(v.bytes)/lines, lines/v.stored.Seconds(), 1e3*median(v.substring), 1e3*median(v.bySource), 1e3*median(v.newest))
	} else {
		fmt.Printf("P6  VictoriaLogs was not measured: %v\n", r.peerProblem)
	}
}
