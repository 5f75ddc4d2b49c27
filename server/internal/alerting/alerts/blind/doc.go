// Package blind finds the limits that can no longer be judged, because a value that was good has
// become bad, gone or silent. Package liveness has the rules for one value. This package follows the
// values by equipment, stores what they have learned, and words the findings. It raises nothing itself:
// package alerts shows it the watched values every few seconds, and turns its findings into alerts.
package blind
