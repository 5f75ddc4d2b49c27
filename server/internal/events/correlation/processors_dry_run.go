package correlation

import (
	"context"
	"strings"

	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/processing"
)

// FunctionTryProcessor is a dry run of a processor on stored events.
const FunctionTryProcessor = "test_processor"

// maxProcessed is the maximum number of events shown; the rest are only counted.
const maxProcessed = 100

var tryProcessorFunction = model.Function{
	Name: FunctionTryProcessor, Right: model.RightAdminister, Idempotent: true,
	Description: "Dry run of a processor on this node's stored events, newest first. Nothing is changed. It returns partial results if the caller's deadline is near.",
	Parameters:  dryRunParameters(KindProcessor, processorSchema.Settings),
	Results: []model.Field{
		{Name: "changes", Type: model.TypeTable,
			Description: "The newest 100 matches, each with its result (changed, unchanged, dropped, or unread if it failed to parse), its old and new values, and the extracted fields as JSON."},
		{Name: "applied", Type: model.TypeInt64, Description: "Number of events that the processor matched."},
		{Name: "unread", Type: model.TypeInt64, Description: "Number of matched events that failed to parse."},
		{Name: "events", Type: model.TypeInt64, Description: "Number of events examined."},
		{Name: "until", Type: model.TypeTime, Description: "If time ran out, when the last examined event was stored."},
	},
}

var processedTable = []model.Column{
	{Name: "time", Type: model.TypeTime}, {Name: "result", Type: model.TypeString}, {Name: "severity", Type: model.TypeString}, {Name: "new_severity", Type: model.TypeString},
	{Name: "source", Type: model.TypeString}, {Name: "new_source", Type: model.TypeString}, {Name: "message", Type: model.TypeString}, {Name: "found", Type: model.TypeString},
}

// dryRunProcessor implements FunctionTryProcessor.
func (n *Correlation) dryRunProcessor(ctx context.Context, args controller.Arguments) ([]model.Argument, error) {
	_, setting, err := n.dryRunSettings(args, &processorSchema)
	if err != nil {
		return nil, err
	}
	spec, err := processorOf(n.Tree, setting)
	if err != nil {
		return nil, err
	}
	processor, err := processing.New(spec, n.processors.names.nameOf)
	if err != nil {
		return nil, err
	}
	table := &model.Table{Columns: processedTable}
	applied := int64(0)
	unread := int64(0)
	bytesLeft := model.MaxValueBytes / 2 // leaves space for the table's overhead
	q := n.TriedOn(args)
	q.Newest = true
	q.Wanted = func(e *model.KeptEvent) bool { return e.Origin == n.ID } // replicated events are never processed
	progress, err := n.TryOn(ctx, q, func(s *condition.Subject) {
		trial, applies := processor.Try(s)
		if !applies || strings.HasPrefix(s.Path, controller.RulesPath.String()+"/") { // findings of rules are never processed
			return
		}
		if trial.Unread {
			unread++
		}
		applied++
		if applied > maxProcessed {
			return
		}
		row := processedRow(s, &trial, spec.Drop)
		bytesLeft -= model.TableValue(&model.Table{Rows: [][]model.Value{row}}).Size()
		if bytesLeft > 0 {
			table.Rows = append(table.Rows, row)
		}
	})
	if err != nil {
		return nil, err
	}
	return []model.Argument{
		{Name: "changes", Value: model.TableValue(table)}, {Name: "applied", Value: model.Int64(applied)}, {Name: "unread", Value: model.Int64(unread)},
		{Name: "events", Value: model.Int64(int64(progress.count))}, {Name: "until", Value: controller.InstantOrNone(progress.until)},
	}, nil
}

// processedRow returns a row that shows an event before and after processing.
func processedRow(s *condition.Subject, t *processing.Trial, dropped bool) []model.Value {
	var severity, source, found model.Value // set only if changed
	if t.After.Severity != s.Severity {
		severity = model.String(t.After.Severity.String())
	}
	if t.After.Source != s.Source {
		source = model.String(t.After.Source)
	}
	if len(t.Found) > 0 {
		found = model.String(fieldsJSON(t.Found))
	}
	result := "changed"
	switch {
	case dropped:
		result = "dropped"
		severity = model.Value{}
		source = model.Value{}
		found = model.Value{}
	case t.Unread:
		result = "unread"
	case severity.IsNone() && source.IsNone() && found.IsNone():
		result = "unchanged"
	}
	return []model.Value{
		model.Instant(s.Committed), model.String(result), model.String(s.Severity.String()), severity, model.String(s.Source), source, model.String(s.Message), found,
	}
}

func fieldsJSON(fields []model.Argument) string {
	text := []byte{'{'}
	for i, f := range fields {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(model.String(f.Name).AppendJSON(text), ':')
		text = f.Value.AppendJSON(text)
	}
	return string(append(text, '}'))
}
