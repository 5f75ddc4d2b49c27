package prometheus

import (
	"cmp"
	"strings"

	"banyan/internal/prometheus/relabeling"
	"banyan/model"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
)

// relabel applies metric_relabel_configs to each sample. Each resulting sample stores only the labels that
// differ from the target's, and an empty value means that the target's label is removed.
func (t *target) relabel(e *exposition) (*exposition, error) {
	out := &exposition{target: t, values: e.values, types: map[string]names.MetricType{}, helps: map[string]string{}}
	set := labels.NewBuilder(labels.EmptyLabels())
	size := 0
	for i := range e.samples {
		if err := largeScrapes.step(i); err != nil {
			return nil, err
		}
		s, keep, err := t.relabelSample(set, &e.samples[i])
		if err != nil {
			return nil, model.Errorf(model.KindInvalid, "metric_relabel_configs fails for sample %d: %v", i+1, err)
		} else if !keep {
			continue
		}

		size += len(s.name) + int(s.labels.ByteSize())
		if size > maxBody {
			return nil, model.Errorf(model.KindExhausted, "after metric_relabel_configs the names and labels have more than %d bytes", maxBody)
		}
		out.samples = append(out.samples, s)
		out.inherit(e, e.samples[i].name, s.name)
	}
	return out, nil
}

func (t *target) relabelSample(set *labels.Builder, sent *sample) (s sample, keep bool, err error) {
	set.Reset(labels.FromMap(t.merge(sent.labels, t.honor)))
	for _, name := range []string{names.BucketLabel, names.QuantileLabel} {
		if sent.labels.Has(name) { // rules see it as queries show it
			set.Set(name, sent.written(name))
		}
	}
	before := set.Labels()

	set.Set(names.MetricNameLabel, sent.name)
	if keep, err = relabeling.Apply(set, t.rules); err != nil || !keep {
		return s, false, err
	}
	switch after := set.Labels(); {
	case after.IsEmpty():
		return s, false, nil
	case !after.Has(names.MetricNameLabel):
		return s, false, model.Errorf(model.KindInvalid, "the label __name__ was removed")
	case !after.IsValid(names.UTF8Validation):
		return s, false, model.Errorf(model.KindInvalid, "a label has no name, or is not UTF-8")
	}

	s = sample{name: set.Get(names.MetricNameLabel), from: sent.from}
	after := set.Del(names.MetricNameLabel).Labels()
	s.labels = t.differences(after)
	if labels.Equal(before, after) {
		s.untouched = sent
	}
	return s, true, nil
}

// differences returns the labels that, when they override the target's, give exactly all.
func (t *target) differences(all labels.Labels) labels.Labels {
	own := all.Map()
	for name, value := range t.labels {
		if own[name] == value {
			delete(own, name)
		} else {
			own[name] = all.Get(name)
		}
	}
	return labels.FromMap(own)
}

// inherit gives a relabeled sample's metric the type and help that it had. A part of a histogram or
// summary that loses its suffix becomes an untyped metric.
func (e *exposition) inherit(from *exposition, was, is string) {
	family, declared, _ := from.classify(was)
	renamed, fits := strings.CutSuffix(is, was[len(family):])
	if _, known := e.helps[renamed]; known || !fits || renamed == "" {
		return
	}

	e.helps[renamed] = cmp.Or(from.helps[declared], from.helps[family])
	if typ, typed := from.types[declared]; typed {
		e.types[renamed] = typ
	}
}
