package query

import (
	"fmt"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
)

// sameTimes collects the summed series that have several readings for one time, where no policy says
// whether those are corrections. That is no gap: the result is complete, and alerts go on using it.
type sameTimes struct {
	example variable
	at      int64
	several bool
}

const sameTimePrefix = "same time: "

// IsSameTime reports whether a warning is about a sum over readings that share a time.
func IsSameTime(warning string) bool { return strings.HasPrefix(warning, sameTimePrefix) }

// note records a variable with the first such time that it has. It does nothing if that is 0.
func (s *sameTimes) note(v variable, at int64) {
	switch {
	case at == 0:
	case s.at == 0:
		s.example, s.at = v, at
	case v.address() != s.example.address():
		s.several = true
	}
}

func (s *sameTimes) warnings() []string {
	if s.at == 0 {
		return nil
	}
	which := s.example.address().String()
	if s.several {
		which = "several series such as " + which
	}
	return []string{fmt.Sprintf(sameTimePrefix+"the sum adds up readings of %s that share a time, first at %s; at node %s, %s",
		which, model.TimeOf(time.UnixMilli(s.at)), s.example.owner.Name, history.SameTimeHint)}
}
