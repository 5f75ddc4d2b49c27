package queues

import (
	"cmp"
	"context"
	"math"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/queues/fifo"
	"banyan/tree"
)

// Call runs a function of a queue.
func (s *service) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	q := s.queue(at.ID)
	if q == nil {
		return nil, model.Errorf(model.KindUnavailable, "the queue is being created or removed")
	}
	given := controller.ArgumentsOf(arguments)
	switch function {
	case functionPut:
		return q.put(ctx, given)
	case functionTake:
		if given["wait"].Duration() > 0 {
			leave, err := s.admitWaiting(by.Link)
			if err != nil {
				return nil, err
			}
			defer leave()
		}
		return q.take(ctx, given)
	case functionAck, functionRelease, functionExtend:
		return q.applyReceipts(ctx, function, given)
	case functionPeek:
		return q.peek(ctx, given)
	case functionRedrive:
		return q.inBatches(ctx, given, (*fifo.Queue).Redrive)
	case functionPurge:
		return q.inBatches(ctx, given, (*fifo.Queue).Purge)
	}
	return nil, model.Errorf(model.KindUnsupported, "a queue has no function %s", function)
}

func (q *queue) put(ctx context.Context, given controller.Arguments) ([]model.Argument, error) {
	inputs, err := inputsOf(given)
	if err = cmp.Or(err, q.checkSpace()); err != nil {
		return nil, err
	}
	var results []model.Argument
	err = q.do(ctx, func(index *fifo.Queue, now model.Time) error {
		ids, duplicates, err := index.Put(now, inputs)
		if err != nil {
			return err
		}
		results = putResults(ids, duplicates)
		if changes := router.ResultChanges(ctx, results); changes != nil {
			q.results = append(q.results, changes...)
			q.resultIDs = q.resultIDs + len(ids)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return results, nil
}

func putResults(ids []uint64, duplicates int) []model.Argument {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = strconv.FormatUint(id, 10)
	}
	return []model.Argument{
		{Name: "id", Value: model.Int64(int64(ids[0]))}, {Name: "ids", Value: model.String(strings.Join(texts, ","))},
		{Name: "duplicates", Value: model.Int64(int64(duplicates))},
	}
}

// answerMargin is how long before the caller's deadline a waiting take returns empty.
const answerMargin = 500 * time.Millisecond

func (q *queue) take(ctx context.Context, given controller.Arguments) ([]model.Argument, error) {
	count := valueOr(given["count"], model.Int64(1)).Int64()
	wait := given["wait"].Duration()
	timeout, err := q.reservation(given)
	if err = cmp.Or(err, checkRange("count", count, 1, maxBatch), checkRange("wait", wait, 0, maxWait)); err != nil {
		return nil, err
	}
	if deadline, limited := ctx.Deadline(); limited {
		wait = min(wait, time.Until(deadline)-answerMargin)
	}
	taken, err := q.await(ctx, int(count), timeout, wait)
	if err != nil {
		return nil, err
	}
	table := &model.Table{Columns: []model.Column{
		{Name: "id", Type: model.TypeInt64}, {Name: "receipt", Type: model.TypeString}, {Name: "body", Type: model.TypeString},
		{Name: "attempts", Type: model.TypeInt64}, {Name: "time", Type: model.TypeTime},
	}}
	err = q.bodies(ctx, taken, func(m *fifo.Message, body string) {
		table.Rows = append(table.Rows, []model.Value{
			model.Int64(int64(m.ID)), model.String(m.Receipt().Text(q.name)), model.String(body), model.Int64(int64(m.Attempts)), model.Instant(m.Time),
		})
	})
	return []model.Argument{{Name: "messages", Value: model.TableValue(table)}}, err
}

// await reserves messages, waiting for the first if there is none.
func (q *queue) await(ctx context.Context, count int, timeout, wait time.Duration) (taken []fifo.Message, err error) {
	expired := time.NewTimer(wait)
	defer expired.Stop()
	for {
		available := q.available.Next()
		if taken, err = q.reserve(ctx, count, timeout); err != nil || len(taken) > 0 || wait <= 0 {
			return taken, err
		}
		select {
		case <-available:
		case <-expired.C:
			return nil, nil
		case <-q.stopped:
			return nil, errStopped
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (q *queue) reserve(ctx context.Context, count int, timeout time.Duration) (taken []fifo.Message, err error) {
	err = q.do(ctx, func(index *fifo.Queue, now model.Time) error {
		taken = index.Take(now, count, timeout)
		return nil
	})
	return taken, err
}

func (q *queue) reservation(given controller.Arguments) (time.Duration, error) {
	timeout := valueOr(given["timeout"], q.context.Load().SettingNamed(settingReserveTimeout)).Duration()
	return timeout, checkRange("timeout", timeout, minReservation, maxReservation)
}

// applyReceipts runs ack, release or extend.
func (q *queue) applyReceipts(ctx context.Context, function string, given controller.Arguments) ([]model.Argument, error) {
	receipts, invalidReceipt := receiptsOf(q.name, given["receipt"].Text())
	failure := fifo.Failure{Delay: given["delay"].Duration(), Reason: controller.Clip(given["reason"].Text(), maxReasonBytes), Dead: given["dead"].Bool()}
	timeout, err := q.reservation(given)
	if err = cmp.Or(invalidReceipt, err, checkRange("delay", failure.Delay, 0, maxDelay)); err != nil {
		return nil, err
	}
	var count int
	err = q.do(ctx, func(index *fifo.Queue, now model.Time) (err error) {
		switch function {
		case functionAck:
			count, err = q.ack(index, receipts)
		case functionRelease:
			count, err = index.Release(now, receipts, failure)
		case functionExtend:
			count, err = index.Extend(now, receipts, timeout)
		}
		return err
	})
	return countResults(count), err
}

// ack must be called within an operation.
func (q *queue) ack(index *fifo.Queue, receipts []fifo.Receipt) (int, error) {
	count, err := index.Ack(receipts)
	q.acked += uint64(count)
	return count, err
}

func (q *queue) peek(ctx context.Context, given controller.Arguments) ([]model.Argument, error) {
	count := valueOr(given["count"], model.Int64(20)).Int64()
	selection, err := selectionOf(given)
	if err = cmp.Or(err, checkRange("count", count, 1, maxBatch)); err != nil {
		return nil, err
	}
	var found []fifo.Message
	err = q.do(ctx, func(index *fifo.Queue, _ model.Time) error {
		found = index.List(selection, int(count)+1)
		return nil
	})
	if err != nil {
		return nil, err
	}

	page := fifo.Fit(found[:min(len(found), int(count))])
	table := &model.Table{Columns: []model.Column{
		{Name: "id", Type: model.TypeInt64}, {Name: "state", Type: model.TypeString}, {Name: "body", Type: model.TypeString},
		{Name: "attempts", Type: model.TypeInt64}, {Name: "time", Type: model.TypeTime}, {Name: "until", Type: model.TypeTime}, {Name: "reason", Type: model.TypeString},
	}}
	err = q.bodies(ctx, page, func(m *fifo.Message, body string) {
		table.Rows = append(table.Rows, []model.Value{
			model.Int64(int64(m.ID)), model.String(m.State.String()), model.String(body),
			model.Int64(int64(m.Attempts)), model.Instant(m.Time), controller.InstantOrNone(m.Until), model.String(m.Reason),
		})
	})
	return []model.Argument{{Name: "messages", Value: model.TableValue(table)}, {Name: "more", Value: model.Bool(len(page) < len(found))}}, err
}

// inBatches changes the selected messages in batches, so that others can use the queue in between.
// It skips messages that are put meanwhile.
func (q *queue) inBatches(ctx context.Context, given controller.Arguments, step func(*fifo.Queue, fifo.Selection, int) []fifo.Message) ([]model.Argument, error) {
	selection, err := selectionOf(given)
	if err != nil {
		return nil, err
	}
	for count := 0; ; {
		var changed []fifo.Message
		err := q.do(ctx, func(index *fifo.Queue, _ model.Time) error {
			selection.Through = min(selection.Through, index.Last())
			changed = step(index, selection, maxBatch)
			return nil
		})
		if err != nil && count > 0 {
			return nil, model.Errorf(model.KindOf(err), "stopped after %d messages: %w", count, err)
		}
		count += len(changed)
		if err != nil || len(changed) < maxBatch {
			return countResults(count), err
		}
		selection.After = changed[len(changed)-1].ID
	}
}

// selectionOf interprets the arguments state, after and id.
func selectionOf(given controller.Arguments) (fifo.Selection, error) {
	selection := fifo.Selection{After: uint64(max(0, given["after"].Int64())), Through: math.MaxUint64}
	if id := given["id"]; !id.IsNone() {
		if id.Int64() < 1 {
			return selection, invalid.Input("", "a message's ID is at least 1, not %d", id.Int64())
		}
		selection.After, selection.Through = uint64(id.Int64()-1), uint64(id.Int64())
	}
	name := given.Text("state", "")
	for _, s := range fifo.States {
		if name == "" || name == s.String() {
			selection.States = append(selection.States, s)
		}
	}
	if len(selection.States) == 0 {
		return selection, invalid.Input("use ready, delayed, reserved or dead", "there is no state %.40q", name)
	}
	return selection, nil
}

func countResults(n int) []model.Argument {
	return []model.Argument{{Name: "count", Value: model.Int64(int64(n))}}
}

func valueOr(v, otherwise model.Value) model.Value {
	if v.IsNone() {
		return otherwise
	}
	return v
}
