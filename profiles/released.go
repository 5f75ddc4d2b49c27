package profiles

import (
	_ "embed"
	"strings"
)

// releasedChecks has a line "PROFILE CHECK TABLE:VALUE" for each check of the built-in profiles of
// release 0.3.0. It never changes.
//
//go:embed released-checks.txt
var releasedChecks string

// Adds reports whether a check of the profile is built in, and newer than release 0.3.0.
func (p *Profile) Adds(c *DeviceCheck) bool {
	return p.Shipped && !strings.Contains("\n"+releasedChecks, "\n"+p.Name+" "+c.Name+" "+c.Table+":"+c.Variable+"\n")
}
