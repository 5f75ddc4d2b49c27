package profiles

import (
	_ "embed"
	"strings"
)

// releasedChecks has a line "PROFILE CHECK TABLE:VALUE" for each check of the built-in profiles of
// release 0.3.0. A check that has moved to another profile, or has been split, is listed as it is now.
//
//go:embed legacy_checks.txt
var releasedChecks string

// Adds reports whether a check of the profile is built in, and newer than release 0.3.0.
func (p *Profile) Adds(c *DeviceCheck) bool {
	return p.Shipped && !strings.Contains("\n"+releasedChecks, "\n"+p.Name+" "+c.Name+" "+c.Table+":"+c.Variable+"\n")
}
