// Package correlation runs event processors and rules as contexts below /rules. It does not own
// their engines, which are in events/processing and events/rules.
package correlation
