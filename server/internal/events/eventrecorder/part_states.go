package eventrecorder

import (
	"cmp"
	"regexp"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// partName returns "DEVICE: PART" if the context at path is a part of a device, such as a fan.
func (w *systemEvents) partName(path model.Path) (string, bool) {
	isDevice := func(c *tree.Context) bool { return c.Schema.VariableIndex(devices.VariableStateSince) >= 0 }
	part, exists := w.tree.Lookup(path)
	if !exists || isDevice(&part) {
		return "", false
	}
	for at := path.Parent(); !at.IsRoot(); at = at.Parent() {
		if c, exists := w.tree.Lookup(at); exists && isDevice(&c) {
			return at.Base() + ": " + cmp.Or(part.Label, path.Base()), true
		}
	}
	return "", false
}

var (
	faultWords   = regexp.MustCompile(`(?i)fail|fault|error|warning|critical|degraded|down|broken|crashed|overload|overheat|abnormal|notFunctioning|notOK|^bad`)
	negatedFault = regexp.MustCompile(`(?i)^no[ _-]?(fail|fault|error|warning)|^default`)
)

// severityOfPart returns the event severity for the state of a part. The state is the vendor's own
// term: "active" is good for a fan and bad for a BGP session. Checks interpret such terms, so only
// one that names a fault causes a warning here.
func severityOfPart(state string) model.Severity {
	switch known := severityOfState(state); {
	case known != model.SeverityWarning:
		return known
	case faultWords.MatchString(state) && !negatedFault.MatchString(state):
		return model.SeverityWarning
	}
	return model.SeverityNotice
}
