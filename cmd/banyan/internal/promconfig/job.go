package promconfig

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/internal/prometheus/promtargets"
	"banyan/internal/prometheus/relabeling"
	"banyan/model"

	"github.com/prometheus/prometheus/model/relabel"
)

// job is one entry of scrape_configs, and the list of targets that it is converted to. Anything that a
// node would refuse is refused here, so that one job cannot fail the whole settings file.
type job struct {
	*section
	promtargets.Job
	converter *converter
	segment   string

	settings, secrets []byte // lines of the two files
}

func (j *job) convert(ctx context.Context) {
	j.convertName()
	j.convertRequest()
	j.Rules = j.convertRules("relabel_configs")
	j.convertRules("metric_relabel_configs")

	static := j.convertStatic(ctx)
	discovers := j.convertDiscovery()
	if empty := len(static) == 0 && !discovers; empty && len(j.refusals) == 0 {
		j.refuse(j.start, "it has no valid static targets, file_sd_configs or http_sd_configs")
	}

	if j.scrapeCredentials() {
		j.setCredentialHosts(static, discovers)
	}
	j.finish(jobKeys, scrapeKeys, clientKeys)
}

func (j *job) convertName() {
	j.Name = j.text("job_name")
	switch first, twice := j.converter.defined[j.Name]; {
	case j.Name == "":
		j.Add(j.start, "give it one", "a job has no job_name")
	case twice:
		j.Add(j.at("job_name"), "rename one of them", "the job %.100q is also at %s", j.Name, first)
	}

	j.converter.defined[j.Name] = fmt.Sprintf("%s:%d", j.File, j.start.Line)
	j.segment = j.converter.namer.Segment(segmentName(j.Name))
	j.set("job", j.Name)
}

// segmentName returns the name from which a job's path is made. A name in another script has nothing that
// a path can keep, so it gets a hash, which does not depend on the other jobs.
func segmentName(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return model.CheckSegment(string(r)) == nil && r != '-' && r != '_' }) {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("job-%x", sum[:4])
}

// convertRequest converts the scrape request that is sent to each target, and its interval.
func (j *job) convertRequest() {
	j.Interval, j.Timeout = timing(j.section, j.converter.interval, j.converter.timeout)
	j.Scheme = strings.ToLower(cmp.Or(j.text("scheme"), "http"))
	j.Path = cmp.Or(j.text("metrics_path"), "/metrics")
	switch {
	case j.Interval < devices.MinPollInterval, j.Interval > devices.MaxPollInterval, j.Timeout > devices.MaxTimeout:
		j.refuse(j.at("scrape_interval"), "scrape_interval must be 10ms to 30d, and scrape_timeout at most 10m")
	case j.Scheme != "http" && j.Scheme != "https":
		j.refuse(j.at("scheme"), "scheme must be http or https")
	case strings.Contains(j.Path, "?"):
		j.refuse(j.at("metrics_path"), "metrics_path has a ?: put parameters into params")
	}

	j.setDuration(devices.SettingPollInterval, j.Interval)
	j.setDuration(devices.SettingTimeout, j.Timeout)
	j.set("scheme", strings.ToLower(j.text("scheme")))
	j.set("metrics_path", j.text("metrics_path"))
	j.copyBool(j.section, "honor_labels", false)
	j.copyBool(j.section, "honor_timestamps", true)

	if params := j.section.section("params"); len(params.entries) > 0 {
		j.Params = promtargets.ReadParams(j.Reader, j.value("params"))
		text := string(j.appendFlow(nil, j.value("params")))
		j.noteSecretIn("params", text)
		j.set("params", text)
	}
}

func (j *job) convertRules(key string) []*relabel.Config {
	if j.value(key) == nil {
		return nil
	}

	relabeling.Read(j.Reader, j.value(key)) // only to report problems with their line numbers
	rules, err := relabeling.Parse(j.copyList(key))
	if err != nil {
		j.refuse(j.at(key), "%s", err)
	}
	return rules
}

// convertStatic converts static_configs, and returns the targets that a node will make of them.
func (j *job) convertStatic(ctx context.Context) []promtargets.Target {
	const key = "static_configs"
	if j.value(key) == nil {
		return nil
	}

	groups := promtargets.ReadGroups(j.Reader, j.value(key), key)
	j.copyList(key)
	result, err := j.Targets(ctx, groups)
	if len(j.refusals) > 0 { // an error would quote the target, which may hold a secret
		return result.Targets
	}

	if err != nil {
		j.refuse(j.at(key), "%s", err)
	}
	for _, t := range result.Invalid {
		j.note(j.at(key), "a target will not be scraped: %s", t.Err)
	}
	return result.Targets
}

// setCredentialHosts lists the hosts that may be sent the credentials. Prometheus sends them to any
// discovered target, whereas here the user must name the hosts.
func (j *job) setCredentialHosts(static []promtargets.Target, discovers bool) {
	var hosts []string
	for _, t := range static {
		u, _ := url.Parse(t.URL) // promtargets has made it
		if u.Scheme != "https" && j.Scheme == "https" {
			j.note(j.start, "%.100q gets no credentials, since __scheme__ takes it from HTTPS to HTTP", u.Host)
		}
		if devices.CheckHost("", u.Hostname()) != nil { // a * or a comma would trust others
			j.refuse(j.at("static_configs"), "a target with credentials has no valid host name")
		}
		hosts = append(hosts, u.Hostname())
	}

	if discovers {
		if len(j.converter.CredentialsFor) == 0 {
			j.refuse(j.start, "it sends credentials to discovered targets: name their hosts with --credentials-for")
		}
		hosts = append(hosts, j.converter.CredentialsFor...)
	}
	slices.Sort(hosts)
	j.set("credentials_for", strings.Join(slices.Compact(hosts), ", "))
}
