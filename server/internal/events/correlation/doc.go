// Package correlation runs event processors and rules as contexts below /rules. It does not own
// their engines, which are in the modules processing and rules.
package correlation
