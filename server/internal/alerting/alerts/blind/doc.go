// Package blind finds blind limits: thresholds and conditions that can no longer raise an alert,
// because a value that was good has become bad, missing or silent. Package liveness has the rules
// for one value. This package tracks the values by equipment, stores the reporting intervals
// (rhythms) that it has learned, and writes the text of the findings. It raises nothing itself:
// package alerts passes it all watched values in a scan every few seconds, and turns its findings
// into alerts.
package blind
