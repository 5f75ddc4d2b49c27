package lifecycle

import (
	"crypto/rand"
	"strconv"
	"strings"
	"time"

	"banyan/model"
)

// An ID is 8 random characters followed by the time of raising, in seconds and base 32. The random
// part comes first so that short prefixes are unique. The time tells where in the event logs to
// look for an alert that is closed.
const (
	idRandom = 8
	// MinPrefix is the length of the shortest prefix that may stand for an ID.
	MinPrefix = 4
)

// NewID returns the ID of a new occurrence.
func NewID(now model.Time) string {
	seconds := strconv.FormatInt(max(now.Std().Unix(), 0), 32)
	return strings.ToLower(rand.Text()[:idRandom]) + strings.Repeat("0", IDLength-idRandom-len(seconds)) + seconds
}

// TimeOfID returns the second in which an alert was raised.
func TimeOfID(id string) (time.Time, bool) {
	if len(id) != IDLength || model.CheckName(id) != nil {
		return time.Time{}, false
	}
	seconds, err := strconv.ParseUint(id[idRandom:], 32, 33)
	return time.Unix(int64(seconds), 0), err == nil
}
