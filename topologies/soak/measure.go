package main

import (
	"bufio"
	"context"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// figure is a metric that is sampled from each node.
type figure struct {
	name   string
	unit   string
	metric string  // the name in the node's /metrics; empty if it is measured from outside
	scale  float64 // from the metric to the unit
	rule   rule
}

// figures lists the metrics that must not grow. Disk use is measured per commit, because it grows
// by design: the audit log records every commit, and requests are stored for a day.
var figures = []figure{
	{"resident memory", "MiB", "process_resident_memory_bytes", 1.0 / (1 << 20), rule{16, 0.2}},
	{"live heap", "MiB", "go_gc_heap_live_bytes", 1.0 / (1 << 20), rule{4, 0.2}},
	{"memory of SQLite", "MiB", "banyan_store_memory_bytes", 1.0 / (1 << 20), rule{4, 0.2}},
	{"open files", "", "process_open_fds", 1, rule{8, 0.1}},
	{"goroutines", "", "go_goroutines", 1, rule{16, 0.1}},
	{"disk for a commit", "KiB", "", 1, rule{8, 0.2}},
}

const diskFigure = 5

// gauges holds all samples, by node and metric.
type gauges struct {
	mu          sync.Mutex // guards samples
	samples     map[[2]int][]sample
	disk        map[int][]sample // bytes
	commits     map[int]float64  // across all runs of the node's process
	before      map[int]float64
	incarnation map[int]int
}

// measure takes samples until ctx ends.
func (w *world) measure(ctx context.Context) {
	g := &w.gauges
	g.samples = map[[2]int][]sample{}
	g.disk = map[int][]sample{}
	g.commits = map[int]float64{}
	g.before = map[int]float64{}
	g.incarnation = map[int]int{}
	every := min(max(w.cfg.duration/500, 250*time.Millisecond), 5*time.Second)
	for ctx.Err() == nil {
		for _, m := range w.members {
			m.measure(ctx, g)
		}
		wait(ctx, every)
	}
}

func (m *member) measure(ctx context.Context, g *gauges) {
	m.mu.Lock()
	incarnation := m.incarnation
	m.mu.Unlock()
	requestCtx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	c, err := m.adminClient(requestCtx)
	if err != nil {
		return
	}
	text, err := c.Metrics(requestCtx)
	m.mu.Lock()
	same := m.incarnation == incarnation
	m.mu.Unlock()
	if err != nil || !same {
		return
	}
	at, read := time.Since(m.world.began), metrics(text)
	disk := diskUsage(filepath.Join(m.world.network.Dir(), "nodes", m.name))
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, f := range figures {
		if v, exists := read[f.metric]; exists {
			g.samples[[2]int{m.index, i}] = append(g.samples[[2]int{m.index, i}], sample{at, incarnation, v * f.scale})
		}
	}
	if g.incarnation[m.index] != incarnation {
		g.incarnation[m.index] = incarnation
		g.before[m.index] = g.commits[m.index]
	}
	g.commits[m.index] = g.before[m.index] + read["banyan_commits_confirmed_total"]
	g.disk[m.index] = append(g.disk[m.index], sample{at, 0, disk})
	if n := g.commits[m.index]; n > 0 {
		key := [2]int{m.index, diskFigure}
		g.samples[key] = append(g.samples[key], sample{at, 0, disk / 1024 / n})
	}
}

// metrics parses the unlabelled metrics of a node's /metrics.
func metrics(text string) map[string]float64 {
	found := map[string]float64{}
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() {
		name, value, ok := strings.Cut(lines.Text(), " ")
		if v, err := strconv.ParseFloat(value, 64); ok && err == nil {
			found[name] = v
		}
	}
	return found
}

// diskUsage returns a directory's disk use in bytes. It omits the node's log, which systemd would
// rotate, and this program's counter file.
func diskUsage(dir string) float64 {
	total := int64(0)
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return nil // files may vanish during the walk
		}
		isHistory := strings.HasPrefix(d.Name(), "history.db") // history grows with time, up to its budget
		if d.Name() == "node.log" || d.Name() == "counted" || isHistory {
			return nil
		}
		if info, err := d.Info(); err == nil {
			if stat, ok := info.Sys().(*syscall.Stat_t); ok {
				total += stat.Blocks * 512
			}
		}
		return nil
	})
	return float64(total)
}
