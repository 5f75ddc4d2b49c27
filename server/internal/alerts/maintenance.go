package alerts

import (
	"fmt"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // probes often have no time zone database

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/controller"
)

const maxWindow = 7 * 24 * time.Hour

// window is a parsed maintenance window. It is immutable.
type window struct {
	path        model.Path
	enabled     bool
	author      *author
	patterns    []model.Pattern
	from, until model.Time

	length       time.Duration // zero for a one-off window
	hour, minute int
	days         [7]bool // by time.Weekday
	zone         *time.Location
}

func parseWindow(path model.Path, get func(string) model.Value) (w *window, err error) {
	w = &window{path: path, enabled: get(settingEnabled).Bool(), from: get("from").Time(), until: get("until").Time(), length: get("duration").Duration()}
	for i, text := range controller.SplitList(get("paths").Text()) {
		pattern, err := model.ParsePattern(text)
		if err != nil {
			return nil, invalid("paths", fmt.Sprintf("item %d: %v", i+1, err), "write it like /devices/hall-a or /sites/*/devices/ups")
		}
		w.patterns = append(w.patterns, pattern)
	}
	if w.author, err = parseAuthor(get(settingPrincipal).Text()); err != nil {
		return nil, err
	}
	switch at := get("at").Text(); {
	case len(w.patterns) == 0:
		return nil, invalid("paths", "the window covers nothing", "set it like paths=/devices/hall-a")
	case w.until != 0 && w.until <= w.from:
		return nil, invalid("until", "the window ends before it starts", "")
	case at != "":
		return w, w.parseSchedule(at, get)
	case w.length != 0 || get("days").Text() != "":
		return nil, invalid("at", "a recurring window needs a time of day", "set it like at=02:00")
	case w.until == 0:
		return nil, invalid("until", "the window never ends", "set until, or set at and duration for a recurring window")
	}
	return w, nil
}

var dayNames = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

func (w *window) parseSchedule(at string, get func(string) model.Value) error {
	clock, err := time.Parse("15:04", at)
	if err != nil {
		return invalid("at", fmt.Sprintf("%.32q is not a time of day", at), "write it like 02:00 or 22:30")
	}
	w.hour, w.minute = clock.Hour(), clock.Minute()
	if w.length <= 0 || w.length > maxWindow {
		return invalid("duration", "a recurring window lasts more than 0 and at most 168h", "set it like duration=2h")
	}
	if w.zone, err = time.LoadLocation(get("timezone").Text()); err != nil {
		return invalid("timezone", fmt.Sprintf("unknown time zone %.64q", get("timezone").Text()), "write it like Europe/Berlin or UTC")
	}
	days := controller.SplitList(strings.ToLower(get("days").Text()))
	if len(days) == 0 {
		days = []string{"sun-sat"}
	}
	day := func(name string) int { return slices.Index(dayNames, strings.TrimSpace(name)) }
	for i, item := range days {
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}
		first, last := day(from), day(to)
		if first < 0 || last < 0 {
			return invalid("days", fmt.Sprintf("item %d, %.32q, is not a day", i+1, item), "write it like mon-fri or sat,sun")
		}
		for w.days[first] = true; first != last; w.days[first] = true {
			first = (first + 1) % len(dayNames)
		}
	}
	return nil
}

// open reports whether the window is in effect at a time.
func (w *window) open(now model.Time) bool {
	if !w.enabled || now < w.from || w.until != 0 && now >= w.until {
		return false
	}
	if w.length == 0 {
		return true
	}
	local := now.Std().In(w.zone)
	for back := range len(dayNames) + 1 {
		start := time.Date(local.Year(), local.Month(), local.Day()-back, w.hour, w.minute, 0, 0, w.zone)
		if w.days[start.Weekday()] && !local.Before(start) && local.Before(start.Add(w.length)) {
			return true
		}
	}
	return false
}

// selects reports whether a pattern matches the path or one of its ancestors.
func (w *window) selects(path model.Path) bool {
	for ; ; path = path.Parent() {
		if slices.ContainsFunc(w.patterns, func(p model.Pattern) bool { return p.Matches(path) }) {
			return true
		}
		if path.IsRoot() {
			return false
		}
	}
}

// coveringWindow returns the first window that covers an alert whose context is at, or the root
// path. A window silences only what its author could shelve.
func coveringWindow(open []*window, d *access.Decider, at, subject model.Path, covers []model.Path) model.Path {
	for _, w := range open {
		selected := w.selects(subject) || w.selects(at) || slices.ContainsFunc(covers, w.selects)
		if selected && w.author.may(d, access.Entity{Path: at, Kind: KindOpen}, model.RightOperate) {
			return w.path
		}
	}
	return model.Root
}

// updateWindows finds the windows that are in effect, and applies them to the own alerts.
func (e *engine) updateWindows(rightsChanged bool) {
	var open []*window
	for _, w := range e.windows {
		if w.open(e.now) && w.author.present(e.Tree, e.decider, w.path, KindMaintenance) {
			open = append(open, w)
		}
	}
	slices.SortFunc(open, func(a, b *window) int { return a.path.Compare(b.path) })
	if slices.Equal(open, *e.openWindows.Load()) && !(rightsChanged && len(open) > 0) {
		return
	}
	e.openWindows.Store(&open)
	for _, in := range e.records {
		if r := in.Record; r.Open() {
			if by := coveringWindow(open, e.decider, in.context(), in.path, r.Covers); by != r.Maintenance {
				e.setMaintenance(in, by)
			}
		}
	}
	e.changed()
}
