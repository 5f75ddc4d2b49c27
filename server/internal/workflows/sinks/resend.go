package sinks

import (
	"cmp"
	"context"
	"errors"

	"banyan/model"
	"banyan/server/internal/workflows/sinks/destination"
)

// resendBatchSize bounds the records that a crash during a resend can repeat.
const resendBatchSize = 500

// resending is the progress of one call of resend.
type resending struct {
	left                  []entry
	sent, refused, hidden int
}

// resend sends entries to the sink's current destination, with the rights of its current author.
func (r *runner) resend(ctx context.Context, entries []entry) ([]model.Argument, error) {
	if err := r.configure(ctx); errors.Is(err, errPaused) {
		return nil, &model.Error{Kind: model.KindConflict, Detail: err.Error(), Remedy: "set enabled to true"}
	} else if err != nil {
		return nil, err
	}
	defer r.disconnect()

	done := resending{left: entries}
	for len(done.left) > 0 {
		if err := r.authorized(); err != nil {
			return nil, err
		}
		if err := r.resendBatch(ctx, &done); err != nil {
			return nil, model.Errorf(model.KindUnavailable, "stopped after %d records were sent: %s", done.sent, r.redact(err.Error()))
		}
	}
	return []model.Argument{countArgument("sent", done.sent), countArgument("refused", done.refused), countArgument("hidden", done.hidden)}, nil
}

func (r *runner) resendBatch(ctx context.Context, done *resending) error {
	if err := r.connect(ctx); err != nil {
		return err
	}

	var batch []entry
	var records []destination.Record
	for size := 0; len(done.left) > 0 && len(batch) < resendBatchSize && size < batchBytes; done.left = done.left[1:] {
		e := done.left[0]
		switch c, visible, err := r.contentFor(ctx, r.author.Principal, &e); {
		case err != nil:
			return err
		case visible:
			batch = append(batch, e)
			records = append(records, destination.Resent(e.ID, c.Key, c.record))
			size += e.Size
		default:
			done.hidden++
		}
	}

	outcome, err := r.deliver(ctx, records)
	var sent, refused []entry
	for _, i := range outcome.Stored {
		sent = append(sent, batch[i])
	}
	for _, refusal := range outcome.Refused {
		batch[refusal.Index].Reason = r.redact(refusal.Reason)
		refused = append(refused, batch[refusal.Index])
	}
	done.sent += len(sent)
	done.refused += len(refused)

	return cmp.Or(r.deadLetters.update(ctx, sent, refused, func(t *totals) {
		t.Resent += int64(len(sent))
		t.LastResent = model.TimeOf(r.Now())
	}), err)
}
