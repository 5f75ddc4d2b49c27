// Package promconfig converts the scrape jobs of a prometheus.yml into lists of targets, and reports all
// that it leaves out. It contacts nothing. It does not use Prometheus's package config, which knows no
// line numbers and needs the SDK of every cloud to read a file that mentions one.
package promconfig

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/prometheus/promrules"
	"banyan/internal/prometheus/promtargets"
	"banyan/internal/settingsfile"
	"banyan/internal/text/yamlfile"
	"banyan/model"
)

// maxFiles is how many files scrape_config_files can match.
const maxFiles = 1000

// Options are the choices of one import.
type Options struct {
	Folder         model.Path // of the lists
	CredentialsFor []string   // hosts that may get a job's credentials, if its targets are discovered
	Open           func(path string) ([]byte, error)
}

// Result is a converted configuration.
type Result struct {
	File          []byte // for banyan apply; it only names secrets
	Secrets       []byte // for its --secrets; empty if there are none
	Notes         []promrules.Note
	Jobs, Refused int
}

type converter struct {
	Options
	Result
	interval, timeout time.Duration     // the global ones
	defined           map[string]string // where each job's name is
	namer             devices.Namer
}

// Convert converts a file, and those of its scrape_config_files. It fails if one is malformed.
func Convert(ctx context.Context, name string, source []byte, o Options) (*Result, error) {
	c := &converter{Options: o, defined: map[string]string{}}
	c.File = []byte("version: 1\ncontexts:\n")
	root, err := parseFile(name, source)
	if err != nil {
		return nil, err
	}

	c.global(root)
	included := includedBy(root)
	if err := c.addJobs(ctx, root, serverKeys); err != nil {
		return nil, err
	}

	for _, path := range included {
		source, err := o.Open(path)
		if err != nil {
			return nil, model.Errorf(model.KindNotFound, "scrape_config_files: %w", err)
		}
		root, err := parseFile(path, source)
		if err != nil {
			return nil, err
		}
		if err := c.addJobs(ctx, root, nil); err != nil {
			return nil, err
		}
	}
	return &c.Result, nil
}

func (c *converter) global(root *section) {
	global := root.section("global")
	c.interval, c.timeout = timing(global, time.Minute, 10*time.Second)
	every := cmp.Or(global.duration("evaluation_interval"), time.Minute)
	global.finish(globalKeys, scrapeKeys)

	for _, item := range root.list("rule_files") {
		root.note(yamlfile.MarkOf(item), "rules are not converted here: run banyan import prometheus-rules --interval %s %s", every, root.path(item))
	}
}

// timing returns an interval and a timeout. An inherited timeout is cut to the interval, as in Prometheus.
func timing(s *section, outerInterval, outerTimeout time.Duration) (interval, timeout time.Duration) {
	interval = cmp.Or(s.duration("scrape_interval"), outerInterval)
	timeout = cmp.Or(s.duration("scrape_timeout"), min(outerTimeout, interval))
	if timeout > interval {
		s.Add(s.at("scrape_timeout"), "shorten it", "scrape_timeout is longer than scrape_interval")
	}
	return interval, timeout
}

func includedBy(root *section) (paths []string) {
	for _, item := range root.list("scrape_config_files") {
		at, pattern := yamlfile.MarkOf(item), root.path(item)
		matches, err := filepath.Glob(pattern)
		switch paths = append(paths, matches...); {
		case err != nil:
			root.Fault(at, "write it like jobs/*.yml", err)
		case len(paths) > maxFiles:
			root.Add(at, "combine some", "more than %d files match", maxFiles)
			return nil
		case len(matches) == 0:
			root.note(at, "no file matches %s, so no jobs are read from it", pattern)
		}
	}
	return paths
}

// addJobs converts the jobs of one file, and finishes it.
func (c *converter) addJobs(ctx context.Context, root *section, others omissions) error {
	for _, item := range root.list("scrape_configs") {
		root.refusals = nil
		j := &job{section: root.sectionOf(item, "a job"), converter: c}
		j.convert(ctx)
		c.add(j)
	}
	root.finish(others)

	slices.SortStableFunc(root.notes, func(a, b promrules.Note) int { return a.Line - b.Line })
	c.Notes = append(c.Notes, slices.Compact(root.notes)...)
	return root.failure()
}

func (c *converter) add(j *job) {
	if c.Jobs == promtargets.MaxJobs {
		j.refuse(j.start, "a node has at most %d lists of targets", promtargets.MaxJobs)
	}
	label := ""
	if segmentName(j.Name) != j.Name {
		label = fmt.Sprintf("    label: %.60q\n", j.Name)
	}
	list := fmt.Sprintf("  %s/%s:\n    kind: prometheus-targets\n%s    settings:\n%s", c.Folder, j.segment, label, j.settings)
	if len(c.File)+len(list) > settingsfile.MaxFileBytes {
		j.refuse(j.start, "a settings file has at most %d bytes", settingsfile.MaxFileBytes)
	}

	for _, r := range j.refusals {
		j.note(r.at, "job %.100q is not converted: %s", j.Name, r.reason)
	}
	if len(j.refusals) > 0 {
		c.Refused++
		return
	}

	c.Jobs++
	c.File = append(c.File, list...)
	c.Secrets = append(c.Secrets, j.secrets...)
}
