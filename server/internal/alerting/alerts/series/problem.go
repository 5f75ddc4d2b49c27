package series

import "regexp"

var labelSet = regexp.MustCompile(`\{(?:[^{}"]*"(?:[^"\\]|\\.)*")+\}`)

// WithoutLabels returns the text of a query's error without the labels of any series. It is for the
// readers of a definition, who may not see all that its author does.
func WithoutLabels(err error) string { return labelSet.ReplaceAllString(err.Error(), "{...}") }
