package tasks

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/command"
	"banyan/internal/text/validtext"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/tree"
)

// host answers the requests of one script, each with its principal's rights at that moment.
type host struct {
	*Service
	who   access.Principal
	task  *tree.Context
	run   int64
	depth int
	live  bool // false is a dry run: changes are only checked and printed
}

func (h *host) answer(ctx context.Context, q script.Request) (script.Answer, error) {
	ctx = withDepth(ctx, h.depth+1)
	var a script.Answer
	var err error
	switch q.Op {
	case script.OpRead:
		a.Records, err = h.current(q.Target)
	case script.OpFind:
		a.Records, err = h.find(q.Target)
	case script.OpHistory:
		a.Records, err = h.history(ctx, q.Target, q.Arguments)
	case script.OpQuery:
		a.Records, err = h.query(ctx, q.Target, q.Arguments["partial"].Bool(), q.Arguments["strict"].Bool())
	case script.OpSet:
		a, err = h.set(ctx, q.Target, q.Arguments["value"].Value)
	case script.OpCall:
		a, err = h.call(ctx, q.Target, q.Arguments)
	case script.OpPut:
		a, err = h.call(ctx, q.Target+":put", q.Arguments)
	case script.OpEmit:
		a, err = h.emit(ctx, q.Target, q.Arguments)
	default:
		err = errors.New("there is no such operation")
	}
	if known := (*model.Error)(nil); err != nil && (!errors.As(err, &known) || known.Op == "") {
		err = fmt.Errorf("%s %s: %w", q.Op, controller.Clip(q.Target, 200), err)
	}
	if err != nil && model.KindOf(err) == model.KindNotFound && h.who.Scope != nil {
		err = fmt.Errorf("%w; the script is limited to the scope of %s", err, h.who.Scope.Name)
	}
	return a, err
}

// lookup finds the context of PATH:NAME. A hidden context is not found.
func (h *host) lookup(op, address string) (at model.Address, c tree.Context, err error) {
	if at, err = model.ParseAddress(address); err != nil {
		return at, c, err
	} else if at.Name == "" {
		return at, c, errors.New("write the address as PATH:NAME")
	}
	c, err = h.cfg.Router.Look(h.who, op, at)
	return at, c, err
}

// convert fits a script's value to a declared type, without rounding. Text is parsed as on the
// command line.
func convert(v model.Value, to model.Type) (model.Value, error) {
	switch from := v.Type(); {
	case from == to || v.IsNone():
		return v, nil
	case from == model.TypeString:
		return validtext.Parse(to, v.Text())
	case from == model.TypeInt64 && to == model.TypeFloat64:
		return model.Float64(float64(v.Int64())), nil
	case from == model.TypeFloat64 && to == model.TypeInt64 && fitsInt64(v.Float64()):
		return model.Int64(int64(v.Float64())), nil
	}
	return v, fmt.Errorf("it takes a value of type %s, not the %s %s", to, v.Type(), controller.Clip(v.String(), 60))
}

// fitsInt64 reports whether a number converts to an int64 without rounding or overflow.
func fitsInt64(f float64) bool { return f == math.Trunc(f) && math.Abs(f) < 1<<63 }

// execute sends a request through the router. In a dry run it only checks the right.
func (h *host) execute(ctx context.Context, c *tree.Context, entity access.Entity, need model.Right, q router.Request) (script.Answer, error) {
	at := model.Address{Path: c.Path, Name: q.Name}
	results := script.Record{}
	if !h.live {
		words := []string{"would", q.Op.String(), at.String()}
		if q.Op == controller.OpSet {
			words = append(words, "to", q.Value.String())
		}
		for _, a := range q.Arguments {
			words = append(words, a.Name+"="+a.Value.String())
		}
		if i := c.Schema.FunctionIndex(q.Name); i >= 0 {
			for _, f := range c.Schema.Functions[i].Results {
				results[f.Name] = model.Typed{}
			}
		}
		if err := h.cfg.Router.Decide(h.who, entity, need, true).Err(q.Op.String(), at); err != nil {
			return script.Answer{}, err
		}
		return script.Answer{Records: []script.Record{results}, Print: strings.Join(words, " ")}, nil
	}
	done, err := h.cfg.Router.Execute(ctx, h.who, q)
	for _, r := range done.Results {
		results[r.Name] = model.Typed{Value: h.cfg.Router.Shown(h.who, r.Value)}
	}
	return script.Answer{Records: []script.Record{results}, Print: commandNote(at, command.ReportOf(done.Command))}, err
}

// commandNote is the line in a run's log about a command that was not followed, or has a warning.
func commandNote(at model.Address, report command.Report) string {
	if report.Outcome != command.NotFollowed && len(report.Warnings) == 0 {
		return ""
	}
	return at.String() + ": " + strings.Join(append([]string{report.String()}, report.Notes()...), "; ")
}

func (h *host) set(ctx context.Context, address string, v model.Value) (a script.Answer, err error) {
	at, c, e, err := h.entry(script.OpSet, address)
	if err != nil {
		return a, err
	} else if !e.Write {
		return a, errors.New("the variable is read-only")
	}
	if v, err = convert(v, e.Typ); err != nil {
		return a, err
	}
	return h.execute(ctx, &c, e.Entity(&c, at.Name), e.Right, router.Request{Op: controller.OpSet, Path: at.Path, Name: at.Name, Value: v})
}

func (h *host) call(ctx context.Context, address string, given script.Record) (a script.Answer, err error) {
	at, c, err := h.lookup(script.OpCall, address)
	if err != nil {
		return a, err
	}
	i := c.Schema.FunctionIndex(at.Name)
	if i < 0 {
		return a, access.NotFound(script.OpCall, at)
	}

	f := &c.Schema.Functions[i]
	q := router.Request{Op: controller.OpCall, Path: at.Path, Name: at.Name}
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Name: f.Name, Sort: model.EntryFunction, Local: f.Local}
	if err := h.cfg.Router.Decide(h.who, entity, model.RightView, false).Err(script.OpCall, at); err != nil {
		return a, err
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		p := slices.IndexFunc(f.Parameters, func(p model.Field) bool { return p.Name == name })
		if p < 0 {
			return a, fmt.Errorf("the function has no parameter %.60q", name)
		}
		v, err := convert(given[name].Value, f.Parameters[p].Type)
		if err != nil {
			return a, fmt.Errorf("%s: %w", name, err)
		}
		q.Arguments = append(q.Arguments, model.Argument{Name: name, Value: v})
	}
	if !h.live || at.Name != "put" || !h.consumed(at.Path) {
		return h.execute(ctx, &c, entity, f.Right, q)
	}
	body := given["body"].Text()
	h.lineage.remember(at.Path, body, h.depth+1)
	if a, err = h.execute(ctx, &c, entity, f.Right, q); err != nil || a.Records[0]["duplicates"].Int64() > 0 {
		h.lineage.take(at.Path, body)
	}
	return a, err
}

// nodeEvents lists the names of events that a script must not imitate, besides those of alerts.
var nodeEvents = []string{eventrecorder.EventAct, eventFailed, "incident", "incident_end", "gap", "quarantine_settled", "state"}

// emit stores an event of the task. Arguments other than name, severity and source become fields.
func (h *host) emit(ctx context.Context, message string, given script.Record) (a script.Answer, err error) {
	e := model.Event{Name: eventDefault, Severity: model.SeverityInfo, Source: h.cfg.Name, Message: message}
	given[fieldRun] = model.Typed{Value: model.Int64(h.run)}
	given[fieldDepth] = model.Typed{Value: model.Int64(int64(h.depth + 1))}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch v := given[name].Value; {
		case v.IsNone():
		case name == "name":
			e.Name = v.String()
		case name == "source":
			e.Source = v.String()
		case name == "severity":
			if e.Severity, err = model.ParseSeverity(v.String()); err != nil {
				return a, err
			}
		default:
			e.Fields = append(e.Fields, model.Argument{Name: name, Value: v})
		}
	}
	if slices.Contains(nodeEvents, e.Name) || strings.HasPrefix(e.Name, "alert_") {
		return a, fmt.Errorf("events named %s are written by the node", e.Name)
	}

	if err := e.Validate(); err != nil {
		return a, err
	}
	if err := h.cfg.Router.Decide(h.who, access.Entity{Path: h.task.Path, Kind: kind}, model.RightOperate, false).Err(script.OpEmit, model.Address{Path: h.task.Path}); err != nil {
		return a, err
	}
	if !h.live {
		return script.Answer{Print: fmt.Sprintf("would emit %s: %s", e.Severity, e.Message)}, nil
	}
	return a, h.cfg.Logs.All[model.LogEvent].Record(ctx, h.task.ID, []model.Event{e}, nil)
}
