package promtargets

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"strings"
	"time"

	"banyan/internal/prometheus/relabeling"
	"banyan/internal/text/yamlfile"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	"go.yaml.in/yaml/v4"
)

// MaxJobs is how many lists of targets a node, and each tenant, can have.
const MaxJobs = 100

// Limits of one job.
const (
	MaxTargets     = 5000
	MaxURLs        = 10     // of HTTP service discovery
	maxDiscovered  = 50_000 // before relabeling
	maxGroupLabels = 500
	maxDuration    = 30 * time.Second // of relabeling them all
)

// Job is the part of a scrape configuration that turns discovered addresses into targets.
type Job struct {
	// These apply to groups without the labels job, __scheme__, __metrics_path__ and so on.
	Name, Scheme, Path string
	Interval, Timeout  time.Duration
	Params             url.Values

	Rules []*relabel.Config
}

// Result says what has become of the discovered addresses.
type Result struct {
	Targets []Target // each once
	Dropped int      // by the rules
	Invalid []Invalid
}

// Invalid is a target that cannot be scraped. Its error begins with the position of its group.
type Invalid struct {
	Job, Instance string
	Err           error
}

// Targets relabels the addresses of groups. It fails only beyond the limits of a job.
func (j *Job) Targets(ctx context.Context, all []Group) (Result, error) {
	ctx, cancel := context.WithTimeout(ctx, maxDuration)
	defer cancel()

	var result Result
	seen, discovered := map[Target]bool{}, 0
	for _, g := range all {
		discovered += len(g.Targets)
		if discovered > maxDiscovered {
			return Result{}, fmt.Errorf("%s: there are more than %d targets before relabeling", g.At, maxDiscovered)
		}
		if len(g.Labels) > maxGroupLabels {
			return Result{}, fmt.Errorf("%s: the group has more than %d labels", g.At, maxGroupLabels)
		}

		common := j.labelsOf(&g)
		for _, address := range g.Targets {
			t, keep, err := j.target(labels.NewBuilder(common).Set(names.AddressLabel, address))
			switch {
			case ctx.Err() != nil:
				return Result{}, fmt.Errorf("relabeling did not end within %s", maxDuration)
			case len(result.Invalid) > MaxTargets:
				return Result{}, fmt.Errorf("more than %d targets are invalid, like %w", MaxTargets, result.Invalid[0].Err)
			case err != nil:
				result.Invalid = append(result.Invalid, Invalid{t.Job, t.Instance, fmt.Errorf("%s: %w", g.At, err)})
			case !keep:
				result.Dropped++
			case seen[t]:
			case len(result.Targets) == MaxTargets:
				return Result{}, fmt.Errorf("%s: there are more than %d targets", g.At, MaxTargets)
			default:
				seen[t] = true
				result.Targets = append(result.Targets, t)
			}
		}
	}
	return result, nil
}

// labelsOf returns what the rules see of a group. As in Prometheus, an empty label is a missing one.
func (j *Job) labelsOf(g *Group) labels.Labels {
	all := map[string]string{
		names.JobLabel: j.Name, names.SchemeLabel: j.Scheme, names.MetricsPathLabel: j.Path,
		names.ScrapeIntervalLabel: names.Duration(j.Interval).String(), names.ScrapeTimeoutLabel: names.Duration(j.Timeout).String(),
	}
	for name := range j.Params {
		all[names.ParamLabelPrefix+name] = j.Params.Get(name)
	}
	for name, value := range g.Labels {
		all[name] = cmp.Or(value, all[name])
	}
	maps.Copy(all, g.Meta)
	return labels.FromMap(all)
}

// target runs the rules. Even an invalid target has its job and instance.
func (j *Job) target(set *labels.Builder) (t Target, keep bool, err error) {
	keep, err = relabeling.Apply(set, j.Rules)
	t.Job = cmp.Or(set.Get(names.JobLabel), j.Name)
	t.Instance = cmp.Or(set.Get(names.InstanceLabel), set.Get(names.AddressLabel))
	if keep {
		err = t.complete(j, set.Labels())
	}
	return t, keep, err
}

// ParseParams reads URL parameters as prometheus.yml has them: {module: [icmp]}. An empty text has none.
func ParseParams(text string) (params url.Values, err error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}

	r := &yamlfile.Reader{File: "params", What: "parameters", Begin: "write it like {module: [icmp]}"}
	if root := r.Document([]byte(text)); root != nil {
		params = ReadParams(r, root)
	}
	return params, r.Err()
}

// ReadParams reads URL parameters within a larger file.
func ReadParams(r *yamlfile.Reader, mapping *yaml.Node) url.Values {
	params, size := url.Values{}, 0
	entries, _ := r.Mapping(mapping, "params")
	for _, e := range entries {
		items, _ := r.List(e.Value, "a parameter")
		for _, item := range items {
			value, _ := r.Text(item, "a parameter's value")
			params.Add(e.Name, value)
			size += len(e.Name) + len("=&") + len(value)
		}
	}

	if size > maxLabelBytes {
		r.Add(yamlfile.MarkOf(mapping), "split the job", "params has more than %d bytes", maxLabelBytes)
	}
	return params
}
