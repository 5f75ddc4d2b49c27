package support

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/internal/logging"
	"banyan/internal/logging/keptlog"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/server/internal/core/controller"

	"github.com/hashicorp/go-hclog"
)

const (
	// A page of the log has at most so many lines and bytes of text.
	pageLines, pageBytes = 1000, 256 << 10
	maxWait              = 20 * time.Second

	defaultRaise, maxRaise = 15 * time.Minute, 24 * time.Hour
)

var readLogFunction = model.Function{
	Name: access.FunctionReadLog, Right: model.RightAdminister, Idempotent: true,
	Description: "Returns a page of the log that the node keeps, oldest first. Over a link it leaves out what concerns sign-in, users, other peers and tenants.",
	Parameters: []model.Field{
		{Name: "since", Type: model.TypeDuration, Optional: true, Description: "Only lines that are at most this old, by the node's clock."},
		{Name: "level", Type: model.TypeString, Optional: true, Description: "Only lines of at least this level: trace, debug, info, warn or error."},
		{Name: "after", Type: model.TypeInt64, Optional: true, Description: "The result next of the page before."},
		{Name: "wait", Type: model.TypeDuration, Optional: true, Description: "How long to wait for a line if there is none yet, at most 20s."},
	},
	Results: []model.Field{
		{Name: "lines", Type: model.TypeTable, Description: "time, level, component, message and fields."},
		{Name: "next", Type: model.TypeInt64, Description: "Where the next page begins."},
		{Name: "more", Type: model.TypeBool, Description: "Whether the next page is there already."},
		{Name: "withheld", Type: model.TypeInt64, Description: "How many lines of this page can be read only at the node itself."},
		{Name: "problem", Type: model.TypeString, Description: "Why lines that were asked for are missing; empty if none is."},
	},
}

var raiseLevelFunction = model.Function{
	Name: access.FunctionRaiseLogLevel, Right: model.RightAdminister, Idempotent: true,
	Description: "Has the node log more for a limited time, or until it restarts. It replaces an earlier call.",
	Parameters: []model.Field{
		{Name: "level", Type: model.TypeString, Description: "A level, or levels for components, like debug or devices=trace. The level off ends it."},
		{Name: "for", Type: model.TypeDuration, Optional: true, Description: "For how long: by default 15m, and at most 24h."},
	},
	Results: []model.Field{{Name: "until", Type: model.TypeTime, Description: "When it ends, by the node's clock."}},
}

// page collects the lines that one call returns.
type page struct {
	since time.Time
	level hclog.Level
	shows func(*logging.Line) bool

	table    model.Table
	bytes    int
	next     uint64
	more     bool
	withheld int64
	lost     bool // lines that were asked for have been replaced by newer ones
}

func (p *page) add(e keptlog.Entry) bool {
	if len(p.table.Rows) >= pageLines || p.bytes >= pageBytes {
		p.more = true
		return false
	}
	isWanted := !e.Time.Before(p.since)
	p.lost = p.lost || isWanted && e.Number > p.next+1
	p.next = e.Number

	switch {
	case !isWanted, hclog.LevelFromString(e.Level) < p.level:
	case !p.shows(&e.Line):
		p.withheld++
	default:
		fields := fieldsText(e.Fields)
		p.bytes += len(e.Message) + len(fields)
		p.table.Rows = append(p.table.Rows, []model.Value{
			model.Instant(model.TimeOf(e.Time)), model.String(e.Level), model.String(e.Component), model.String(e.Message), model.String(fields),
		})
	}
	return true
}

func fieldsText(fields [][2]string) string {
	pairs := make([]string, len(fields))
	for i, field := range fields {
		value := secrettext.Masked(field[1])
		if quoted := strconv.Quote(value); value == "" || strings.Contains(value, " ") || len(quoted) != len(value)+2 {
			value = quoted
		}
		pairs[i] = field[0] + "=" + value
	}
	return strings.Join(pairs, " ")
}

func (s *Service) newPage(who access.Principal, given controller.Arguments) (*page, error) {
	p := &page{level: hclog.LevelFromString(given.Text("level", "trace")), shows: s.logFilterFor(who)}
	since := given["since"].Duration()
	after := given["after"].Int64()
	switch wait := given["wait"].Duration(); {
	case p.level == hclog.NoLevel, p.level == hclog.Off:
		return nil, invalid.Input("", "level must be trace, debug, info, warn or error")
	case since < 0, after < 0:
		return nil, invalid.Input("", "since and after cannot be negative")
	case wait < 0, wait > maxWait:
		return nil, invalid.Input("", "wait must be 0s to %s", maxWait)
	}

	if since > 0 {
		p.since = time.Now().Add(-since)
	}
	if uint64(after) <= s.KeptLog.Last() { // otherwise the cursor is from another member's log, or a deleted one
		p.next = uint64(after)
	}
	p.table.Columns = []model.Column{{Name: "time", Type: model.TypeTime}}
	for _, name := range []string{"level", "component", "message", "fields"} {
		p.table.Columns = append(p.table.Columns, model.Column{Name: name, Type: model.TypeString})
	}
	return p, nil
}

func (s *Service) readLog(ctx context.Context, who access.Principal, given controller.Arguments) ([]model.Argument, error) {
	if s.KeptLog == nil {
		return nil, errNotServed
	}
	p, err := s.newPage(who, given)
	if err != nil {
		return nil, err
	}

	waiting, stop := context.WithTimeout(ctx, given["wait"].Duration())
	defer stop()
	seen := s.KeptLog.Last()
	failure := s.KeptLog.Read(p.next, p.add)
	for len(p.table.Rows) == 0 && waiting.Err() == nil {
		s.KeptLog.Await(waiting, seen)
		seen = s.KeptLog.Last()
		failure = s.KeptLog.Read(p.next, p.add)
	}

	problem := ""
	switch {
	case failure != nil:
		problem = "the node cannot write its log: " + failure.Error()
	case p.lost:
		problem = "earlier lines are no longer kept"
	}
	return []model.Argument{
		named("lines", model.TableValue(&p.table)), named("next", model.Int64(int64(p.next))), named("more", model.Bool(p.more)),
		named("withheld", model.Int64(p.withheld)), named("problem", model.String(problem)),
	}, nil
}

func (s *Service) raiseLevel(_ context.Context, who access.Principal, given controller.Arguments) ([]model.Argument, error) {
	log, adjustable := s.Log.(*logging.Log)
	if !adjustable || s.KeptLog == nil {
		return nil, errNotServed
	}
	levels, err := logging.ParseLevels(given["level"].Text(), hclog.Off)
	if err != nil {
		return nil, err
	}
	for component := range levels.Component {
		top, _, _ := strings.Cut(component, ".")
		if readable := slices.Concat(sharedComponents[1:], linkComponents); !slices.Contains(readable, top) && (who.Link != "" || !log.HasComponent(top)) {
			return nil, invalid.Input("use one of "+strings.Join(readable, ", "), "%s is no component whose log you may read", top)
		}
	}
	length := cmp.Or(given["for"].Duration(), defaultRaise)
	if length < time.Second || length > maxRaise {
		return nil, invalid.Input("", "the time must be 1s to 24h")
	}

	s.KeptLog.RenewBudget()
	log.Raise(levels, length)
	s.Log.Info("the log level is raised", "to", strings.TrimPrefix(levels.String(), "off,"), "for", length)
	return []model.Argument{named("until", model.Instant(model.TimeOf(s.Now().Add(length))))}, nil
}
