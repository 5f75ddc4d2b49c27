package targets

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/invalid"
	"banyan/internal/prometheus/promtargets"
	"banyan/internal/prometheus/relabeling"
	"banyan/server/internal/core/controller"
)

// jobOf returns the settings that turn discovered addresses into targets. name is that of the list.
func jobOf(s devices.Settings, name string) (*promtargets.Job, error) {
	params, err := promtargets.ParseParams(s["params"].Text())
	if err != nil {
		return nil, invalid.In("params", err)
	}
	rules, err := relabeling.Parse(s["relabel_configs"].Text())
	if err != nil {
		return nil, invalid.In("relabel_configs", err)
	}

	return &promtargets.Job{
		Name: cmp.Or(s["job"].Text(), name), Scheme: s["scheme"].Text(), Path: s["metrics_path"].Text(),
		Interval: s[devices.SettingPollInterval].Duration(), Timeout: s[devices.SettingTimeout].Duration(),
		Params: params, Rules: rules,
	}, nil
}

// checkJob validates the job's settings. It does not run the relabeling rules, which may take long;
// an invalid target shows in the list's state instead.
func checkJob(s devices.Settings) error {
	job, err := jobOf(s, "")
	switch {
	case err != nil:
		return err
	case job.Scheme != "http" && job.Scheme != "https":
		return invalid.Setting("scheme", "write http or https", "it is not a scheme")
	case strings.Contains(job.Path, "?"):
		return invalid.Setting("metrics_path", "put them into params", "a path has no parameters")
	}
	return nil
}

func checkSource(s devices.Settings) error {
	files := controller.SplitList(s["files"].Text())
	urls := urlsOf(s)
	switch every := s["refresh_interval"].Duration(); {
	case len(files)+len(urls) == 0 && !hasStatic(s):
		return invalid.Setting("url", "set at least one of them", "a list of targets needs static_configs, files or url")
	case every < time.Second || every > 24*time.Hour:
		return invalid.Setting("refresh_interval", "use 1s to 24h", "it is out of range")
	case len(files) > maxFiles:
		return invalid.Setting("files", "use a *", "it names too many files")
	case len(urls) > promtargets.MaxURLs:
		return invalid.Setting("url", "split the list", "it has more than %d URLs", promtargets.MaxURLs)
	case slices.ContainsFunc(urls, func(address string) bool { return !promtargets.IsURL(address) }):
		return invalid.Setting("url", "write it like https://HOST/PATH; user and password have settings of their own", "it is not a plain HTTP URL")
	case slices.ContainsFunc(files, func(pattern string) bool { return !promtargets.IsFilePattern(pattern) }):
		return invalid.Setting("files", "write it like /etc/prometheus/targets/*.json",
			"each must be an absolute path that ends in .json, .yml or .yaml, with * only in its last element")
	}

	if _, err := staticGroups(s); err != nil {
		return invalid.In("static_configs", err)
	}
	_, err := sourceTLS(s)
	return err
}

func urlsOf(s devices.Settings) (all []string) {
	for line := range strings.Lines(s["url"].Text()) {
		if line = strings.TrimSpace(line); line != "" {
			all = append(all, line)
		}
	}
	return all
}

func hasStatic(s devices.Settings) bool { return strings.TrimSpace(s["static_configs"].Text()) != "" }

func staticGroups(s devices.Settings) ([]promtargets.Group, error) {
	if !hasStatic(s) {
		return nil, nil
	}
	return promtargets.ParseYAML("static_configs", []byte(s["static_configs"].Text()))
}
