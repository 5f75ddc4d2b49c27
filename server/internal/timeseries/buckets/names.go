package buckets

import "strings"

// The buckets of native histograms differ between senders and over time, so a sum by le or a rate of
// their series is wrong. They are therefore stored with neither the suffix nor the label of classic
// buckets: remote stores and older nodes, which cannot align them, do not select them.
const (
	// Label marks the bucket series of a native histogram. Its value is a Form.
	Label = "banyan_histogram"
	// LabelBound is the label that such series have instead of le.
	LabelBound = "banyan_bound"
	// Stored is the suffix of their names. StoredBeside replaces it while the sender also sends classic
	// buckets.
	Stored, StoredBeside = "_banyan_steps", "_native_banyan_steps"
	// Suffix and SuffixBeside replace those in queries. Suffix is also that of classic buckets.
	Suffix, SuffixBeside = "_bucket", "_native_bucket"
)

// Names returns the suffix of stored buckets, and the label of their bounds. The empty form is classic.
func (f Form) Names() (suffix, bound string) {
	if f == "" {
		return Suffix, "le"
	}
	return Stored, LabelBound
}

// QueryName returns the name that a stored metric has in queries.
func QueryName(stored string) string {
	if family, found := strings.CutSuffix(stored, Stored); found {
		return family + Suffix
	}
	return stored
}

// QueryLabels changes the labels of a stored series to those that it has in queries, and returns them.
func QueryLabels(stored map[string]string) map[string]string {
	if bound := stored[LabelBound]; bound != "" && stored[Label] != "" {
		stored["le"] = bound
		delete(stored, LabelBound)
	}
	return stored
}
