package schedule

import (
	"os"
	"strings"
	"time"
)

// LocalZoneName returns the IANA name of this machine's time zone. It is "Local" if the machine does not
// say, as in a container that has only a copy of the zone's file.
func LocalZoneName() string {
	link, _ := os.Readlink("/etc/localtime") // empty if it is none
	return nameOfZone(time.Local, time.Now(), time.Local.String(), link, "UTC")
}

// nameOfZone returns the first of some names or paths of zones that agrees with a zone for the next year.
func nameOfZone(zone *time.Location, now time.Time, candidates ...string) string {
	for _, name := range candidates {
		if _, below, isPath := strings.Cut(name, "zoneinfo/"); isPath {
			name = below
		}
		if name == "Etc/UTC" {
			name = "UTC"
		}
		named, err := time.LoadLocation(name)
		isName := err == nil && name != "" && name != "Local"
		if isName && sameOffsets(zone, named, now) {
			return name
		}
	}
	return "Local"
}

func sameOffsets(a, b *time.Location, now time.Time) bool {
	for month := range 12 {
		at := now.AddDate(0, month, 0)
		_, offsetA := at.In(a).Zone()
		_, offsetB := at.In(b).Zone()
		if offsetA != offsetB {
			return false
		}
	}
	return true
}
