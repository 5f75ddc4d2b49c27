package sinks

import (
	"context"
	"slices"
	"unicode/utf8"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	functionList    = "list_set_aside"
	functionRead    = "read_set_aside"
	functionResend  = "resend"
	functionDiscard = "discard"

	listPageSize  = 100       // records
	readPartBytes = 512 << 10 // bytes
)

func integer(name, description string) model.Field {
	return model.Field{Name: name, Type: model.TypeInt64, Description: description}
}

func optional(f model.Field) model.Field {
	f.Optional = true
	return f
}

// functions are those for dead letters. An export cannot filter or translate the JSON of a record, so
// the function that reads one is local.
var functions = []model.Function{
	{Name: functionList, Right: model.RightConfigure, Idempotent: true,
		Description: "Lists the records that the destination has refused, oldest first, with the reasons.",
		Parameters:  []model.Field{optional(integer("after", "Only records with a higher number, to get the next page."))},
		Results: []model.Field{
			{Name: "records", Type: model.TypeTable, Secret: true, Description: "Up to 100 of those that you may see."},
			{Name: "more", Type: model.TypeBool, Description: "Whether further records follow."},
			integer("hidden", "How many were passed over because you may not see them."),
		}},
	{Name: functionRead, Right: model.RightConfigure, Idempotent: true, Local: true,
		Description: "Returns a record that is set aside.",
		Parameters: []model.Field{
			optional(integer("number", "The record's number in the list. By default the oldest.")),
			optional(integer("offset", "Where to continue in a record of more than 512 KiB.")),
		},
		Results: []model.Field{
			{Name: "record", Type: model.TypeString, Secret: true, Description: "Its JSON, as it was sent."},
			integer("next_offset", "The offset of the rest, or 0 if there is none."),
		}},
	{Name: functionResend, Right: model.RightConfigure,
		Description: "Sends the records that are set aside to the destination again.",
		Parameters:  []model.Field{optional(integer("number", "Only this record."))},
		Results: []model.Field{
			integer("sent", "How many the destination has taken."),
			integer("refused", "How many it has refused again. They stay."),
			integer("hidden", "How many the sink's author may not see. They stay."),
		}},
	{Name: functionDiscard, Right: model.RightAdminister,
		Description: "Deletes records that are set aside. They will never be sent.",
		Parameters: []model.Field{
			optional(integer("number", "Only this record.")),
			{Name: "all", Type: model.TypeBool, Optional: true, Description: "Instead of number: all records, including those that you may not see."},
		},
		Results: []model.Field{integer("count", "How many were deleted.")}},
}

var errNoRecord = &model.Error{Kind: model.KindNotFound, Detail: "no such record is set aside", Remedy: "call " + functionList + " for the numbers"}

// Call runs a function of a sink. It uses a runner of its own, so it does not wait for a round.
func (m *sinks) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	m.mu.Lock()
	r := &runner{sinks: m, context: *at, deadLetters: m.deadLetters[at.ID]}
	m.mu.Unlock()
	if r.deadLetters == nil {
		return nil, model.Errorf(model.KindUnavailable, "the sink is being created or removed")
	}

	if function == functionResend || function == functionDiscard {
		if !r.deadLetters.updating.TryLock() {
			return nil, &model.Error{Kind: model.KindConflict, Detail: "a resend or discard is already running", Remedy: "try again when it has ended"}
		}
		defer r.deadLetters.updating.Unlock()
	}
	given := controller.ArgumentsOf(arguments)
	entries, err := r.selected(ctx, given)
	if err != nil {
		return nil, err
	}

	switch function {
	case functionList:
		return r.list(ctx, by, entries)
	case functionRead:
		return r.read(ctx, by, entries, given["offset"].Int64())
	case functionResend:
		return r.resend(ctx, entries)
	case functionDiscard:
		if given["number"].IsNone() != given["all"].Bool() {
			return nil, invalid.Input("", "discard needs either number or all=true")
		}
		err := r.deadLetters.update(ctx, entries, nil, func(t *totals) { t.LastDiscard = model.TimeOf(m.Now()) })
		return []model.Argument{countArgument("count", len(entries))}, err
	}
	return nil, model.Errorf(model.KindUnsupported, "a sink has no function %s", function)
}

func countArgument(name string, n int) model.Argument {
	return model.Argument{Name: name, Value: model.Int64(int64(n))}
}

// selected interprets the arguments number and after.
func (r *runner) selected(ctx context.Context, given controller.Arguments) ([]entry, error) {
	entries, err := r.deadLetters.list(ctx)
	if err != nil {
		return nil, err
	}
	if given["number"].IsNone() {
		return slices.DeleteFunc(entries, func(e entry) bool { return e.Number <= given["after"].Int64() }), nil
	}

	i := slices.IndexFunc(entries, func(e entry) bool { return e.Number == given["number"].Int64() })
	if i < 0 {
		return nil, errNoRecord
	}
	return entries[i : i+1], nil
}

// contentFor reads the content of an entry, and reports whether a principal may see it.
func (r *runner) contentFor(ctx context.Context, who access.Principal, e *entry) (c content, visible bool, err error) {
	c, found, err := r.deadLetters.read(ctx, e)
	return c, found && r.sees(who, &c.Source), err
}

func (r *runner) list(ctx context.Context, who access.Principal, entries []entry) ([]model.Argument, error) {
	table := &model.Table{Columns: []model.Column{
		{Name: "number", Type: model.TypeInt64}, {Name: "time", Type: model.TypeTime}, {Name: "bytes", Type: model.TypeInt64},
		{Name: "reason", Type: model.TypeString}, {Name: "id", Type: model.TypeString},
	}}
	hidden := 0
	for ; len(entries) > 0 && len(table.Rows) < listPageSize; entries = entries[1:] {
		e := &entries[0]
		switch c, visible, err := r.contentFor(ctx, who, e); {
		case err != nil:
			return nil, err
		case visible:
			table.Rows = append(table.Rows, []model.Value{
				model.Int64(e.Number), model.Instant(e.Time), model.Int64(int64(len(c.record))), model.String(e.Reason), model.String(e.ID),
			})
		default:
			hidden++
		}
	}
	return []model.Argument{{Name: "records", Value: model.TableValue(table)}, {Name: "more", Value: model.Bool(len(entries) > 0)}, countArgument("hidden", hidden)}, nil
}

// read returns the first visible record, from an offset on.
func (r *runner) read(ctx context.Context, who access.Principal, entries []entry, offset int64) ([]model.Argument, error) {
	for i := range entries {
		switch c, visible, err := r.contentFor(ctx, who, &entries[i]); {
		case err != nil:
			return nil, err
		case visible:
			return partOf(c.record, offset)
		}
	}
	return nil, errNoRecord
}

func partOf(record []byte, offset int64) ([]model.Argument, error) {
	if offset < 0 || offset >= int64(len(record)) || !utf8.RuneStart(record[offset]) {
		return nil, invalid.Input("give the next_offset of the previous call", "no character of the record begins at offset %d", offset)
	}

	part := record[offset:]
	next := 0
	if len(part) > readPartBytes {
		next = int(offset) + readPartBytes
		for !utf8.RuneStart(record[next]) {
			next--
		}
		part = record[offset:next]
	}
	return []model.Argument{{Name: "record", Value: model.String(string(part))}, countArgument("next_offset", next)}, nil
}
