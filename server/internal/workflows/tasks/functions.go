package tasks

import (
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/tree"
)

// answerMargin is how long before its deadline a caller is told that the run is still going.
const answerMargin = 500 * time.Millisecond

// Call runs a function of a task.
func (s *Service) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	given := controller.ArgumentsOf(arguments)
	s.mu.Lock()
	t := s.tasks[at.ID]
	s.mu.Unlock()
	if t == nil {
		return nil, errStopped
	}
	switch function {
	case functionRun:
		return t.runFor(ctx, by, given)
	case functionTest:
		return s.test(ctx, by, at, given)
	case functionRuns:
		return t.list(by, given["limit"].Int64()), nil
	case functionLog:
		return t.log(ctx, by, given["run"].Int64())
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.find(given["run"].Int64())
	if r == nil {
		return nil, noRun(given["run"].Int64())
	}
	t.cancel(ctx, r, "by "+by.Chain.String())
	return nil, nil
}

// Calls implements SystemFunctions.
func (s *Service) Calls() map[string]controller.SystemCall {
	return map[string]controller.SystemCall{functionSystemTest: func(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
		if !s.cfg.Router.Decide(by, access.Entity{Path: root, Kind: controller.KindFolder}, model.RightConfigure, true).Allowed {
			return nil, model.Errorf(model.KindDenied, "configure on %s is needed", root)
		}
		folder, _ := s.cfg.Tree.Lookup(root)
		return s.test(ctx, by, &tree.Context{ID: folder.ID, Path: root, Schema: &schema}, given)
	}}
}

func inputOf(given controller.Arguments) (string, error) {
	input := given["input"].Text()
	if len(input) > script.MaxInput {
		return "", model.Errorf(model.KindInvalid, "the input has %d bytes; the limit is %d", len(input), script.MaxInput)
	}
	return input, nil
}

func outcomeResults(o script.Outcome, took time.Duration) []model.Argument {
	return []model.Argument{
		{Name: "status", Value: model.String(o.Status)}, {Name: "duration", Value: model.Duration(took.Round(time.Millisecond))},
		{Name: "result", Value: model.String(o.Result)}, {Name: "error", Value: model.String(o.Error)}, {Name: "output", Value: model.String(o.Output)},
	}
}

// runFor starts a run for a caller, and waits for its end. It does not wait if the caller is a script,
// which would hold one process slot while it waits for another.
func (t *task) runFor(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error) {
	d := t.def.Load()
	trusted := t.s.hasAuthorsRights(by, d.text(runas.SettingPrincipal), d.Path)
	if !trusted && !d.SettingNamed(settingShared).Bool() {
		return nil, &model.Error{
			Kind: model.KindDenied, Detail: "the task runs with the rights of " + d.text(runas.SettingAuthor) + ", and is not shared",
			Remedy: "its author can set shared to true",
		}
	}

	input, err := inputOf(given)
	if err != nil {
		return nil, err
	}
	c := cause{trigger: triggerCall, by: by.Chain.String(), input: input, depth: depthOf(ctx), outcome: make(chan script.Outcome, 1)}
	if given["webhook"].Bool() {
		c.trigger = triggerWebhook
	}
	number, err := t.enqueue(ctx, d, c)
	if err != nil {
		return nil, err
	}

	var o script.Outcome
	if !given["async"].Bool() && c.depth == 0 {
		var late <-chan time.Time
		if deadline, limited := ctx.Deadline(); limited {
			late = time.After(time.Until(deadline) - answerMargin)
		}
		select {
		case o = <-c.outcome:
		case <-late:
		case <-ctx.Done():
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	select {
	case o = <-c.outcome: // it has ended meanwhile
	default:
	}
	var took time.Duration
	if r := t.find(number); r != nil {
		took = r.Duration
		if o.Status == "" {
			o.Status = r.Status
		}
	}
	if !trusted {
		o.Output = ""
	}
	return append([]model.Argument{{Name: "run", Value: model.Int64(number)}}, outcomeResults(o, took)...), nil
}

// test runs a script once with the caller's rights, and stores nothing.
func (s *Service) test(ctx context.Context, by access.Principal, c *tree.Context, given controller.Arguments) ([]model.Argument, error) {
	if depthOf(ctx) > 0 {
		return nil, model.Errorf(model.KindUnsupported, "a script cannot test scripts")
	}
	source := c.SettingNamed(settingScript)
	if !given[settingScript].IsNone() {
		source = given[settingScript]
	}
	input, err := inputOf(given)
	if err == nil {
		err = script.Check(source.Text())
	}
	if err != nil {
		return nil, err
	}

	select {
	case s.tests <- struct{}{}:
		defer func() { <-s.tests }()
	default:
		return nil, &model.Error{Kind: model.KindExhausted, Detail: "too many tests are running on this node", Remedy: "try again when one has ended"}
	}
	h := &host{Service: s, who: by, task: c, live: given["live"].Bool()}
	began := time.Now()
	job := jobOf(c, source.Text(), input, &summary{Trigger: triggerTest, By: by.Chain.String(), Created: s.cfg.Now(), Attempts: 1})
	o := script.Run(ctx, job, h.answer)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return outcomeResults(o, time.Since(began)), nil
}

var runColumns = []model.Column{
	{Name: "run", Type: model.TypeInt64}, {Name: "status", Type: model.TypeString}, {Name: "time", Type: model.TypeTime},
	{Name: "trigger", Type: model.TypeString}, {Name: "by", Type: model.TypeString}, {Name: "attempts", Type: model.TypeInt64},
	{Name: "duration", Type: model.TypeDuration}, {Name: "error", Type: model.TypeString},
}

func (t *task) list(by access.Principal, limit int64) []model.Argument {
	t.mu.Lock()
	defer t.mu.Unlock()
	table, trusted := &model.Table{Columns: runColumns}, map[string]bool{}
	for _, r := range slices.Backward(t.runs) {
		if limit > 0 && int64(len(table.Rows)) >= limit {
			break
		}
		if _, known := trusted[r.Author]; !known {
			trusted[r.Author] = t.s.hasAuthorsRights(by, r.Author, t.def.Load().Path)
		}
		var took, problem model.Value
		if r.Duration > 0 {
			took = model.Duration(r.Duration.Round(time.Millisecond))
		}
		if trusted[r.Author] && r.Error != "" {
			problem = model.String(controller.Clip(r.Error, 200)) // 2,000 rows must fit in a value
		}
		table.Rows = append(table.Rows, []model.Value{
			model.Int64(r.Number), model.String(r.Status), instant(r.Created), model.String(r.Trigger), model.String(r.By), model.Int64(int64(r.Attempts)), took, problem,
		})
	}
	return []model.Argument{{Name: "runs", Value: model.TableValue(table)}}
}

func (t *task) log(ctx context.Context, by access.Principal, number int64) ([]model.Argument, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.find(number)
	if r == nil {
		return nil, noRun(number)
	}
	if !t.s.hasAuthorsRights(by, r.Author, t.def.Load().Path) {
		return nil, model.Errorf(model.KindDenied, "only the author of a run and administrators of its node may read its log")
	}
	stored, err := t.detailOf(ctx, number)
	if err != nil {
		return nil, err
	}
	return append(
		[]model.Argument{{Name: "run", Value: model.Int64(number)}, {Name: "input", Value: model.String(controller.Clip(string(stored.Input), storedInputBytes))}},
		outcomeResults(script.Outcome{Status: r.Status, Error: r.Error, Result: stored.Result, Output: stored.Output}, r.Duration)...), nil
}
