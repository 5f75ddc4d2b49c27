package relabeling

import (
	"banyan/model"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
)

// Limits of a label set while rules add to it. Each rule can double it, so 40 would fill any memory.
const (
	maxLabels     = 500
	maxLabelBytes = 32 << 10
)

// Apply runs rules on a label set, and reports whether it is kept. It fails if a rule reads more than
// 32 KiB, or writes labels and leaves more than 500 of them or more than 32 KiB.
func Apply(set *labels.Builder, rules []*relabel.Config) (keep bool, err error) {
	for i, rule := range rules {
		if inputBytes(set, rule) > maxLabelBytes {
			return false, model.Errorf(model.KindExhausted, "relabeling rule %d reads more than %d bytes", i+1, maxLabelBytes)
		}
		if !relabel.ProcessBuilder(set, rule) {
			return false, nil
		}

		writes := rule.TargetLabel != "" || rule.Action == relabel.LabelMap
		if writes && tooLarge(set) {
			return false, model.Errorf(model.KindExhausted, "relabeling rule %d leaves more than %d labels or %d bytes", i+1, maxLabels, maxLabelBytes)
		}
	}
	return true, nil
}

func inputBytes(set *labels.Builder, rule *relabel.Config) (size int) {
	for _, name := range rule.SourceLabels {
		size += len(set.Get(string(name))) + len(rule.Separator)
	}
	return size
}

func tooLarge(set *labels.Builder) bool {
	count, size := 0, 0
	set.Range(func(l labels.Label) {
		count++
		size += len(l.Name) + len(l.Value)
	})
	return count > maxLabels || size > maxLabelBytes
}
