package config

import (
	"cmp"
	"time"

	"banyan/internal/release"
)

// Upgrades lets the nodes above upgrade this one. It is in the file, so that no request can change it.
type Upgrades struct {
	Keys  string        // the minisign public keys of releases, separated by commas; without one there are no upgrades
	Trial time.Duration // how long a new version must be linked; default 10 minutes
}

// TrialLength returns Trial or its default.
func (u Upgrades) TrialLength() time.Duration { return cmp.Or(u.Trial, 10*time.Minute) }

func (u *Upgrades) section() field {
	return section(fields{"keys": list(&u.Keys, release.CheckKey), "trial": duration(&u.Trial)})
}
