//go:build !faults

package fault

import "time"

// Planted reports whether a bug is injected. Without the build tag "faults", none ever is.
func Planted(Name) bool { return false }

// Now returns the system time.
func Now() time.Time { return time.Now() }
