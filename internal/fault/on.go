//go:build faults

package fault

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// active is read once, when the program starts.
var active = choose(os.Getenv("BANYAN_FAULT"))

// Planted reports whether name is the injected bug that BANYAN_FAULT selects.
func Planted(name Name) bool { return name == active && name != "" }

// choose returns the bug named text, or none if text is empty. It panics on an unknown name.
func choose(text string) Name {
	if text != "" && !slices.Contains(Names(), Name(text)) {
		panic(fmt.Sprintf("BANYAN_FAULT=%q is not a planted fault: use one of %q", text, Names()))
	}
	return Name(text)
}

// clockFile names a file with the offset of the program's clock, such as "1h" or "-90s". A test can
// rewrite it while the program runs, to simulate that the clock is set. Without it there is no
// offset.
var clockFile = os.Getenv("BANYAN_FAULT_CLOCK")

// offset caches the content of clockFile.
var offset struct {
	sync.Mutex
	by     time.Duration
	readAt time.Time
}

// rereadAfter is how long the cached offset is used before the file is read again.
const rereadAfter = 50 * time.Millisecond

// Now returns the system time plus the offset in clockFile. The result then has no monotonic
// reading. Like a stored timestamp, it therefore gives wrong durations when the clock is set.
func Now() time.Time {
	now := time.Now()
	if clockFile == "" {
		return now
	}
	offset.Lock()
	defer offset.Unlock()
	if now.Sub(offset.readAt) >= rereadAfter {
		offset.readAt, offset.by = now, readOffset(clockFile)
	}
	return now.Round(0).Add(offset.by)
}

func readOffset(path string) time.Duration {
	text, err := os.ReadFile(path)
	if err != nil || len(strings.TrimSpace(string(text))) == 0 {
		return 0
	}
	by, err := time.ParseDuration(strings.TrimSpace(string(text)))
	if err != nil {
		panic(fmt.Sprintf("%s, which BANYAN_FAULT_CLOCK names: %v", path, err))
	}
	return by
}
