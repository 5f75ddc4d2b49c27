package queues

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/queues/fifo"
)

// inputsOf validates the arguments of put.
func inputsOf(given controller.Arguments) ([]fifo.Input, error) {
	single := fifo.Input{Body: given["body"].Text(), DedupID: given["dedup_id"].Text(), Delay: given["delay"].Duration()}
	table := given["messages"].Table()
	switch {
	case given["body"].IsNone() == (table == nil):
		return nil, invalid.Input("", "put needs either body or messages")
	case table == nil:
		return []fifo.Input{single}, checkInput(single)
	case single.DedupID != "":
		return nil, invalid.Input("give messages a column dedup_id", "dedup_id names a single message")
	case len(table.Rows) == 0 || len(table.Rows) > maxBatch:
		return nil, invalid.Input("", "a batch has 1 to %d messages, not %d", maxBatch, len(table.Rows))
	}

	for _, c := range table.Columns {
		text := c.Name == "body" || c.Name == "dedup_id" || c.Name == "delay"
		validText := text && c.Type == model.TypeString
		validDelay := c.Name == "delay" && c.Type == model.TypeDuration
		if !validText && !validDelay {
			return nil, invalid.Input("the columns are body (string), dedup_id (string) and delay (duration)", "messages cannot have a column %s of type %s", c.Name, c.Type)
		}
	}
	inputs := make([]fifo.Input, len(table.Rows))
	for i, row := range table.Rows {
		var err error
		if inputs[i], err = inputOf(table.Columns, row, single.Delay); err != nil {
			return nil, model.Errorf(model.KindOf(err), "message %d of the batch: %w", i+1, err)
		}
	}
	return inputs, nil
}

func inputOf(columns []model.Column, row []model.Value, delay time.Duration) (in fifo.Input, err error) {
	in.Delay = delay
	hasBody := false
	for i, cell := range row {
		switch name := columns[i].Name; {
		case cell.IsNone():
		case name == "body":
			in.Body, hasBody = cell.Text(), true
		case name == "dedup_id":
			in.DedupID = cell.Text()
		default:
			if cell.Type() == model.TypeString { // as in a CSV file
				if cell, err = model.ParseText(model.TypeDuration, cell.Text()); err != nil {
					return in, err
				}
			}
			in.Delay = cell.Duration()
		}
	}
	if !hasBody {
		return in, invalid.Input("", "it has no body")
	}
	return in, checkInput(in)
}

func checkInput(in fifo.Input) error {
	if len(in.Body) > maxBodyBytes {
		return &model.Error{Kind: model.KindExhausted, Detail: fmt.Sprintf("the body has %d bytes, and the limit is %d", len(in.Body), maxBodyBytes)}
	}
	if len(in.DedupID) > maxDedupIDBytes || strings.ContainsFunc(in.DedupID, unicode.IsControl) {
		return invalid.Input("", "dedup_id is at most %d bytes, without control characters", maxDedupIDBytes)
	}
	return checkRange("delay", in.Delay, 0, maxDelay)
}

// receiptsOf decodes receipts that are separated by commas or white space.
func receiptsOf(queue, list string) ([]fifo.Receipt, error) {
	texts := strings.FieldsFunc(list, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	if len(texts) == 0 || len(texts) > maxBatch {
		return nil, invalid.Input("", "give 1 to %d receipts, not %d", maxBatch, len(texts))
	}
	receipts := make([]fifo.Receipt, len(texts))
	for i, text := range texts {
		var err error
		if receipts[i], err = fifo.ParseReceipt(queue, text); err != nil {
			return nil, err
		}
	}
	return receipts, nil
}
