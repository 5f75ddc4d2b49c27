package promtargets

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
)

// maxLabelBytes bounds the labels of one target, with its URL.
const maxLabelBytes = 4000

// Target is one thing to scrape.
type Target struct {
	URL, Job, Instance string
	Labels             string        // all others, as a JSON object; empty for none
	Interval, Timeout  time.Duration // 0 unless they differ from the job's
}

// complete fills in a target from its labels after relabeling.
func (t *Target) complete(j *Job, set labels.Labels) (err error) {
	if t.URL, err = urlOf(set, j.Params); err != nil {
		return err
	}
	if t.Labels, err = seriesLabels(set); err != nil {
		return err
	}
	if t.Interval, err = ownDuration(set, names.ScrapeIntervalLabel, j.Interval); err != nil {
		return err
	}
	if t.Timeout, err = ownDuration(set, names.ScrapeTimeoutLabel, j.Timeout); err != nil {
		return err
	}

	if len(t.URL)+len(t.Job)+len(t.Instance)+len(t.Labels) > maxLabelBytes {
		return fmt.Errorf("the URL and labels of %.80q have more than %d bytes", t.Instance, maxLabelBytes)
	}
	return nil
}

// urlOf makes the URL. As in Prometheus, __param_NAME replaces only the first value of a parameter.
func urlOf(set labels.Labels, params url.Values) (string, error) {
	u := url.URL{Scheme: set.Get(names.SchemeLabel), Host: set.Get(names.AddressLabel), Path: set.Get(names.MetricsPathLabel)}
	switch {
	case u.Host == "":
		return "", errors.New("a target has no __address__")
	case !isHost(u.Host):
		return "", invalidHostError(u.Host)
	case u.Scheme != "http" && u.Scheme != "https":
		return "", fmt.Errorf("__scheme__ is http or https, not %.40q", u.Scheme)
	case set.Has("__unix_socket__"):
		return "", errors.New("__unix_socket__ is not supported")
	}

	query := url.Values{}
	for name, values := range params {
		query[name] = slices.Clone(values)
	}
	set.Range(func(l labels.Label) {
		switch name, isParameter := strings.CutPrefix(l.Name, names.ParamLabelPrefix); {
		case !isParameter:
		case query.Has(name):
			query[name][0] = l.Value
		default:
			query.Set(name, l.Value)
		}
	})
	u.RawQuery = query.Encode()
	return u.String(), nil
}

// invalidHostError says why a text is not a valid address.
func invalidHostError(text string) error {
	if host, port, err := net.SplitHostPort(text); err == nil && !strings.Contains(port, "/") && isHost(net.JoinHostPort(host, "80")) {
		return fmt.Errorf("the target %.80q has the port %.20q: write a whole number from 1 to 65535", text, port)
	}
	return fmt.Errorf("the target %.80q is not HOST:PORT; a scheme and a path go into the labels __scheme__ and __metrics_path__", text)
}

// isHost reports whether a text is a host with an optional port, and nothing else.
func isHost(text string) bool {
	u, err := url.Parse("http://" + text)
	if err != nil || u.Host != text || u.Hostname() == "" {
		return false
	}
	if unbracketedIPv6 := strings.Contains(u.Hostname(), ":") && text[0] != '['; unbracketedIPv6 {
		return false
	}
	port, err := strconv.ParseUint(cmp.Or(u.Port(), "80"), 10, 16)
	return err == nil && port > 0 && !strings.HasSuffix(text, ":")
}

// seriesLabels returns the labels that reach the series, other than job and instance. A name like
// k8s.zone gets underscores, as it does when an exporter sends it.
func seriesLabels(set labels.Labels) (string, error) {
	all := map[string]string{}
	err := set.Validate(func(l labels.Label) error {
		name := strings.ReplaceAll(names.EscapeName(l.Name, names.UnderscoreEscaping), ":", "_")
		switch {
		case name == names.JobLabel, name == names.InstanceLabel, strings.HasPrefix(l.Name, names.ReservedLabelPrefix):
		case name == "", strings.HasPrefix(name, names.ReservedLabelPrefix):
			return fmt.Errorf("%.80q is not a label name: begin it with A-Z or a-z", l.Name)
		case all[name] != "" && all[name] != l.Value:
			return fmt.Errorf("two labels become %.80q: rename or drop one in relabel_configs", name)
		default:
			all[name] = l.Value
		}
		return nil
	})
	if err != nil || len(all) == 0 {
		return "", err
	}

	encoded, err := json.Marshal(all)
	return string(encoded), err
}

// ownDuration returns the duration in a label, or 0 if it is that of the job.
func ownDuration(set labels.Labels, name string, jobValue time.Duration) (time.Duration, error) {
	text := set.Get(name)
	if text == names.Duration(jobValue).String() {
		return 0, nil
	}

	d, err := model.ParseDuration(text)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("%s is %.40q: write a duration like 30s", name, text)
	}
	return d, nil
}
