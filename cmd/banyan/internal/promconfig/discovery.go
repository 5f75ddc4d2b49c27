package promconfig

import (
	"cmp"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"banyan/internal/prometheus/promtargets"
	"banyan/internal/text/yamlfile"
)

// fileRefresh is the longest interval at which a file of targets is read. Prometheus also watches
// files, so its own refresh_interval is no guide to how soon a change takes effect.
const fileRefresh = 30 * time.Second

// convertDiscovery converts file and HTTP service discovery, and reports whether there is any.
func (j *job) convertDiscovery() bool {
	intervals := slices.Concat(j.fileDiscovery(), j.httpDiscovery())
	for _, e := range j.entries {
		other := strings.HasSuffix(e.Name, "_sd_configs") && !slices.Contains(j.readKeys, e.Name)
		if other && len(j.list(e.Name)) > 0 {
			j.note(j.at(e.Name), "%s is left out: list these targets in a file or at a URL, or let Prometheus scrape them and remote-write to a node", e.Name)
		}
	}
	if len(intervals) == 0 {
		return false
	}

	wanted := slices.Min(intervals)
	every := min(max(wanted, time.Second), 24*time.Hour)
	if every != wanted {
		j.note(j.start, "refresh_interval becomes %s, which is the limit", every)
	}
	j.setDuration("refresh_interval", every)
	return true
}

func (j *job) fileDiscovery() (intervals []time.Duration) {
	var patterns []string
	for _, item := range j.list("file_sd_configs") {
		s := j.sectionOf(item, "a file discovery")
		intervals = append(intervals, min(cmp.Or(s.duration("refresh_interval"), fileRefresh), fileRefresh))
		files := s.list("files")
		s.finish()
		if len(files) == 0 {
			j.Add(s.start, "write files: [targets/*.json]", "a file discovery has no files")
		}

		for _, name := range files {
			at, pattern := yamlfile.MarkOf(name), j.path(name)
			if !promtargets.IsFilePattern(pattern) || strings.Contains(pattern, ",") {
				j.refuse(at, "a file of targets must end in .json, .yml or .yaml, with no comma, and * only in its last element")
			} else if matches, _ := filepath.Glob(pattern); len(matches) == 0 {
				j.note(at, "no file matches %s here: unless one does at the node, the list is failing and removes no target", pattern)
			}
			patterns = append(patterns, pattern)
		}
	}

	if len(patterns) > maxFiles {
		j.refuse(j.at("file_sd_configs"), "it names more than %d files", maxFiles)
	}
	j.set("files", strings.Join(patterns, ", "))
	return intervals
}

func (j *job) httpDiscovery() (intervals []time.Duration) {
	const key = "http_sd_configs"
	var urls []string
	var shared httpAuth
	for i, item := range j.list(key) {
		s := j.sectionOf(item, "an HTTP discovery")
		intervals = append(intervals, cmp.Or(s.duration("refresh_interval"), time.Minute))
		address, c := j.discoveryServer(s)
		if i > 0 && c != shared {
			j.refuse(s.start, "its HTTP discoveries differ in credentials or CA: make a job of each")
		}
		shared = c
		urls = append(urls, address)
	}

	if len(urls) > promtargets.MaxURLs {
		j.refuse(j.at(key), "it has more than %d HTTP discoveries", promtargets.MaxURLs)
	}
	j.noteSecretIn(key, strings.Join(urls, "\n"))
	j.set("url", strings.Join(urls, "\n"))
	j.setAuth("source_", shared)
	return intervals
}

func (j *job) discoveryServer(s *section) (address string, c httpAuth) {
	tls := s.section("tls_config")
	c = j.authOf(s, tls)
	u, err := url.Parse(s.text("url"))
	tls.finish(tlsKeys, discoveryTLSKeys, referenceKeys)
	s.finish(clientKeys)

	if err == nil && u.User != nil {
		c.user = u.User.Username()
		c.password = secret{}
		c.password.text, _ = u.User.Password()
		u.User = nil
		if !c.password.given() { // the name is then usually an API key
			j.refuse(s.at("url"), "the url has a user but no password")
		}
	}
	if err != nil || !promtargets.IsURL(u.String()) {
		j.Add(s.at("url"), "write it like https://HOST/PATH", "an HTTP discovery has no valid url")
		return "", c
	}

	if c.tokenType != "" { // source_token is then the whole header
		c.token = secret{text: c.tokenType + " " + j.contentOf(c.token, s.at("authorization"))}
	}
	return u.String(), c
}
