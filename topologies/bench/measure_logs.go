package main

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"banyan/proto/apiv1"
)

// P6: one node stores syslog lines that arrive over TCP. Counts are compared with grep on the raw
// text, and the rest with 0.2.0 and VictoriaLogs.
const (
	logLines     = 3_000_000
	logWord      = "Failed"
	logSubstring = "nvalid user"
	logsRelease  = "07674a17" // 0.2.0
	logsWithin   = 15 * time.Minute

	maxSubstringRatio = 1.0 // of grep's time
	maxBySourceRatio  = 0.02
	minIndexedRatio   = 2.0 // of the release's rate
)

// logsResult holds times in seconds, one for each repetition.
type logsResult struct {
	lines               int
	matches             uint64 // lines with the substring, according to grep
	grep                []float64
	ours, release, peer loadedLogs
	peerProblem         error
}

// loadedLogs is what is measured of one program.
type loadedLogs struct {
	stored, indexed time.Duration // since the first line was sent
	cpu             time.Duration // until they were indexed
	bytes, peak     int64         // on disk, and resident

	logQueries
	uncompacted logQueries // before the newest segment is compacted too
}

type logQueries struct{ newest, substring, bySource []float64 }

func measureLogs(ctx context.Context, o *options) (*logsResult, error) {
	r := &logsResult{lines: cmp.Or(o.events, logLines)}
	messages, err := messagesIn(o.logs)
	if err != nil {
		return nil, err
	}
	return r, inDirectory(func(dir string) error {
		text := filepath.Join(dir, "lines.log")
		if err := writeLogLines(text, messages, r.lines); err != nil {
			return err
		}
		if r.grep, err = timeRuns(3, func() error { return r.runGrep(ctx, text) }); err != nil {
			return err
		}
		if o.profile != "" {
			r.ours, err = r.load(ctx, text, func() (*node, error) { return startNode(ctx, dir, "logs", o.profile) })
			return err
		}

		current, release, err := buildPrograms(ctx, dir, &options{release: logsRelease})
		if err != nil {
			return err
		}
		if r.ours, err = r.load(ctx, text, func() (*node, error) { return startProduct(ctx, dir, "current", current) }); err != nil {
			return err
		}
		r.peer, r.peerProblem = r.loadVictoriaLogs(ctx, dir, text)
		r.release, err = r.load(ctx, text, func() (*node, error) { return startProduct(ctx, dir, "release", release) })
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

// load has a node store the text, and times the queries before and after compacting all of it.
func (r *logsResult) load(ctx context.Context, text string, start func() (*node, error)) (l loadedLogs, err error) {
	n, err := start()
	if err != nil {
		return l, err
	}
	defer n.stop()
	address, err := listenForLogs(ctx, n)
	if err != nil {
		return l, err
	}

	before, _ := cpu(n.pid())
	if l.stored, l.indexed, err = sendLogs(ctx, n, address, text, r.lines); err != nil {
		return l, err
	}
	after, _ := cpu(n.pid())
	l.cpu = after - before

	if l.uncompacted, err = r.timeQueries(ctx, n); err != nil {
		return l, err
	}
	if _, err := n.trees.Call(ctx, &apiv1.CallRequest{Path: "/events", Function: "compact"}); err != nil {
		return l, err
	}
	if l.logQueries, err = r.timeQueries(ctx, n); err != nil {
		return l, err
	}

	_, l.peak, _ = memory(n.pid())
	n.stop() // checkpoints the write-ahead logs, which are not part of the lasting size
	l.bytes, err = sizeOf(filepath.Join(n.dir, "events"))
	return l, err
}

func (r *logsResult) timeQueries(ctx context.Context, n *node) (q logQueries, err error) {
	if q.bySource, err = timeRuns(9, func() error { return countLines(ctx, n, uint64(r.lines), "source", "") }); err != nil {
		return q, err
	}
	contains := fmt.Sprintf("message.contains(%q)", logSubstring)
	if q.substring, err = timeRuns(5, func() error { return countLines(ctx, n, r.matches, "", contains) }); err != nil {
		return q, err
	}
	q.newest, err = timeRuns(21, func() error {
		found, err := n.events.Search(ctx, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Text: logWord}, Newest: true, Limit: 100})
		if err == nil && len(found.GetEvents()) != 100 {
			err = fmt.Errorf("found %d events with the word %s, not 100", len(found.GetEvents()), logWord)
		}
		return err
	})
	return q, err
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

func (q logQueries) String() string {
	return fmt.Sprintf("count by a substring %.0f ms, by source %.1f ms, newest 100 by a word %.1f ms", 1e3*median(q.substring), 1e3*median(q.bySource), 1e3*median(q.newest))
}

func (r *logsResult) describe(name string, l *loadedLogs) {
	lines := float64(r.lines)
	fmt.Printf("P6  %s: stored %.0f/s, indexed %.0f/s, %.1f us of CPU time and %.2f bytes a line, peak memory %d MiB\n",
		name, lines/l.stored.Seconds(), lines/l.indexed.Seconds(), micros(l.cpu)/lines, float64(l.bytes)/lines, l.peak>>20)
	fmt.Printf("P6  %s: %s\n", name, l.logQueries)
	if l.uncompacted.newest != nil {
		fmt.Printf("P6  %s, before /events:compact: %s\n", name, l.uncompacted)
	}
}

func (r *logsResult) report() {
	ours := &r.ours
	release := &r.release
	grep := median(r.grep)
	r.describe("Banyan", ours)
	count := func(what string, seconds []float64, limit float64) {
		ratio := median(seconds) / grep
		fmt.Printf("P6  count by %s: %.3f times the %.0f ms of grep -cF (target: at most %g): %s\n", what, ratio, 1e3*grep, limit, verdictOf(ratio <= limit))
	}
	count("a substring", ours.substring, maxSubstringRatio)
	count("source", ours.bySource, maxBySourceRatio)
	if release.stored == 0 {
		return // a run for a profile
	}

	rate := func(name string, other *loadedLogs, target float64) {
		r.describe(name, other)
		ratio := other.indexed.Seconds() / ours.indexed.Seconds()
		fmt.Printf("P6  stored and indexed: %.2f times the rate of %s (target: at least %g): %s\n", ratio, name, target, verdictOf(ratio >= target))
	}
	rate("0.2.0", release, minIndexedRatio)
	fmt.Printf("P6  on disk: %.3f times 0.2.0 (target: no larger): %s\n", float64(ours.bytes)/float64(release.bytes), verdictOf(ours.bytes <= release.bytes))
	fmt.Printf("P6  newest 100 by a word (target: no slower than 0.2.0, within 10 %%): %s; before /events:compact: %s\n",
		verdictOf(noSlower(ours.newest, release.newest)), verdictOf(noSlower(ours.uncompacted.newest, release.uncompacted.newest)))
	if r.peerProblem != nil {
		fmt.Printf("P6  VictoriaLogs was not measured: %v\n", r.peerProblem)
		return
	}
	rate("VictoriaLogs without fsync", &r.peer, 1)
}
