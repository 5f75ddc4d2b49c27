package tasks

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/store"
)

const (
	// reserveFor is how long a message stays reserved after a crash. A run renews it meanwhile.
	reserveFor = 30 * time.Second
	takeWait   = 10 * time.Second
)

// consumer takes messages from a queue with the rights of a task's author.
type consumer struct {
	*task
	d     *definition
	queue model.Path
	who   access.Principal

	acked       []store.Change // deletes the last acknowledged delivery, in the commit of the next run
	lastCleanup time.Time      // when forgetOld last ran
}

// consume makes a run for one message after the other until ctx ends. The queue remains responsible
// for retries and dead letters: a message is acknowledged only after its run has succeeded. taskCtx
// lasts as long as the task, and ctx only until its settings change.
func (t *task) consume(taskCtx, ctx context.Context, d *definition) {
	c := &consumer{task: t, d: d}
	c.queue, _ = model.ParsePath(d.text(settingQueue)) // Check has accepted it
	for ctx.Err() == nil {
		if err := c.forgetOld(ctx); ctx.Err() == nil {
			t.warnUnsaved(err)
		}
		message, err := c.take(ctx)
		if ctx.Err() == nil {
			t.report(triggerQueue, err)
		}
		if message != nil {
			if err = c.process(taskCtx, message); err != nil && ctx.Err() == nil {
				t.report(triggerQueue, err)
			}
		}
		if err != nil {
			backoff.Sleep(ctx, retryPause)
		}
	}
}

func (c *consumer) callQueue(ctx context.Context, function string, arguments ...model.Argument) (controller.Arguments, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*takeWait)
	defer cancel()
	done, err := c.s.cfg.Router.Execute(ctx, c.who, router.Request{Op: controller.OpCall, Path: c.queue, Name: function, Arguments: arguments})
	return controller.ArgumentsOf(done.Results), err
}

// take returns the next message by its columns, or nil if none came in time.
func (c *consumer) take(ctx context.Context) (message controller.Arguments, err error) {
	if c.who, err = c.s.author(c.d); err != nil {
		return nil, err
	}
	c.mu.Lock()
	wait := takeWait
	if c.problems[triggerQueue] != "" { // so that the problem is cleared at once
		wait = 0
	}
	c.mu.Unlock()
	answer, err := c.callQueue(ctx, "take", model.Argument{Name: "timeout", Value: model.Duration(reserveFor)}, model.Argument{Name: "wait", Value: model.Duration(wait)})
	if err != nil {
		return nil, err
	} else if answer["messages"].Type() != model.TypeTable {
		return nil, fmt.Errorf("%s is not a queue", c.queue)
	}

	table := answer["messages"].Table()
	if len(table.Rows) == 0 {
		return nil, nil
	}
	message = controller.Arguments{}
	for i, column := range table.Columns {
		message[column.Name] = table.Rows[0][i]
	}
	return message, nil
}

// process runs the script for a message. It extends the reservation until the run ends, and then
// acknowledges or releases the message.
func (c *consumer) process(taskCtx context.Context, message controller.Arguments) error {
	body := message["body"].Text()
	receipt := model.Argument{Name: "receipt", Value: message["receipt"]}
	delivery, err := c.deliveryOf(taskCtx, message)
	if err != nil {
		return err // the reservation expires
	}

	ended := make(chan script.Outcome, 1)
	depth := c.s.lineage.take(c.queue, body)
	number, err := c.enqueue(taskCtx, c.d, cause{
		trigger: triggerQueue, by: fmt.Sprintf("%s#%d", c.queue, message["id"].Int64()), input: body, depth: depth, outcome: ended,
		delivery: delivery, with: c.acked,
	})
	if err != nil {
		_, _ = c.callQueue(taskCtx, "release", receipt) // otherwise the reservation expires
		return err
	}
	c.acked = nil

	for {
		select {
		case <-taskCtx.Done():
			return nil
		case <-time.After(reserveFor / 3):
			_, _ = c.callQueue(taskCtx, "extend", receipt, model.Argument{Name: "timeout", Value: model.Duration(reserveFor)}) // ack reports a lost reservation
		case o := <-ended:
			if o.Status == script.OK {
				if _, err = c.callQueue(taskCtx, "ack", receipt); err == nil {
					c.acked = []store.Change{c.delete(prefixDelivery, delivery.name)}
				}
				return err
			}
			if depth > 0 && o.Status != statusSkipped { // the message comes again
				c.s.lineage.remember(c.queue, body, depth)
			}
			r := summary{Number: number, Status: o.Status, Error: o.Error}
			_, err = c.callQueue(taskCtx, "release", receipt,
				model.Argument{Name: "delay", Value: model.Duration(c.d.backoff(int(message["attempts"].Int64())))},
				model.Argument{Name: "reason", Value: model.String(controller.Clip(c.d.Path.String()+": "+r.describe(), 250))},
				model.Argument{Name: "dead", Value: model.Bool(o.Status == statusSkipped)})
			return err
		}
	}
}

// consumed reports whether a task on this node takes messages from a queue.
func (s *Service) consumed(queue model.Path) bool {
	return slices.ContainsFunc(s.all(), func(t *task) bool {
		path, err := model.ParsePath(t.def.Load().trigger(settingQueue))
		return err == nil && path == queue
	})
}
