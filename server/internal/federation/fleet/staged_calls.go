package fleet

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/fleet/rollout"
	"banyan/server/internal/federation/fleet/sitetrial"
	"banyan/server/internal/federation/fleet/trial"
)

const askEvery = 4 * time.Second

// requestOf returns the ID of the batch that gives a member its version. The site also uses it to
// identify the trial. It is stable across restarts, so that the site can report whether the batch
// has arrived.
func requestOf(a *assignment, m *rollout.Member, s *site) [16]byte {
	sum := sha256.Sum256(fmt.Append(nil, target{a.id, s.Node}.key(), a.version, m.Turn.UnixNano()))
	id, batch := [16]byte(sum[:16]), a.batch()
	copy(id[:], batch[:])
	return id
}

func (r *reconciler) callTrial(ctx context.Context, a *assignment, s *site, function string, request [16]byte, more ...model.Argument) (trial.Report, error) {
	folder, _ := s.root.Join(controller.DevicesPath)
	arguments := append(more, model.Argument{Name: "request", Value: model.String(hex.EncodeToString(request[:]))})
	done, err := r.cfg.Router.Execute(ctx, a.author.Principal, router.Request{Op: controller.OpCall, Path: folder, Name: function, Arguments: arguments})
	return sitetrial.ReportIn(done.Results), err
}

// startTrial asks a site to record its current state, and then sends it the version, if an attempt
// is due.
func (r *reconciler) startTrial(ctx context.Context, a *assignment, st *staging, t *stagedSite) {
	p := t.progress
	if p.running == nil && (!t.Online || p.version != a.version) {
		p.retryNow()
	}
	busy := p.running != nil || p.asking != nil || r.applying >= maxApplying
	if busy || !t.Online || r.cfg.Now().Before(p.notBefore) {
		return
	}

	planned, m := p.next.plan, st.Rollout.Members[t.ID]
	if !planned.unchecked.IsRoot() {
		m.Unchecked = planned.unchecked.String()
	}
	batches := planned.batches
	if planned.hasTakeovers && len(batches) > 1 { // takeovers are applied after the trial
		batches = batches[:len(batches)-1]
	}
	contexts := &model.Table{Columns: columns(model.TypeRef, "context")}
	for _, edits := range batches {
		for i := range edits {
			contexts.Rows = append(contexts.Rows, []model.Value{model.Ref(model.Address{Path: edits[i].Path})})
		}
	}
	arguments := []model.Argument{
		{Name: "assignment", Value: model.String(a.id.String())},
		{Name: "version", Value: model.String(a.version)},
		{Name: "contexts", Value: model.TableValue(contexts)},
	}
	if resumed := st.Rollout.Resumed; !resumed.IsZero() {
		arguments = append(arguments, model.Argument{Name: "resumed", Value: model.Instant(model.TimeOf(resumed))})
	}

	request := requestOf(a, m, t.site)
	r.start(ctx, a, p, request, func(ctx context.Context, running *attempt) (err error) {
		running.report, err = r.callTrial(ctx, a, t.site, sitetrial.FunctionBegin, request, arguments...)
		switch {
		case err != nil:
			return r.explainRefusal(err)
		case running.report.Verdict != trial.Ready:
			return nil
		case len(batches) == 0:
			running.report = trial.Report{Verdict: trial.Unchanged}
			return nil
		}
		running.report = trial.Report{Verdict: trial.Running}
		return r.apply(ctx, a, t.site, planned, len(batches), running)
	})
}

// askForReport asks a site about its trial, if that is due.
func (r *reconciler) askForReport(ctx context.Context, a *assignment, m *rollout.Member, t *stagedSite) {
	p := t.progress
	busy := p.running != nil || p.asking != nil
	if busy || !t.Online || r.cfg.Now().Sub(p.asked) < askEvery {
		return
	}

	asking := &attempt{done: make(chan struct{}), request: requestOf(a, m, t.site)}
	p.asking, p.asked = asking, r.cfg.Now()
	r.wait.Go(func() {
		defer close(asking.done)
		ctx, cancel := context.WithTimeout(ctx, applyTimeout)
		defer cancel()
		asking.report, asking.err = r.callTrial(ctx, a, t.site, sitetrial.FunctionReport, asking.request)
	})
}

// takeReport passes the result of the latest call to a site on to the roll-out.
func (r *reconciler) takeReport(a *assignment, st *staging, t *stagedSite, records map[string]string) {
	p, m := t.progress, st.Rollout.Members[t.ID]
	answer, sent := p.finished, p.finished != nil
	p.finished = nil
	if !sent && p.asking != nil && p.asking.ended() {
		answer, p.asking = p.asking, nil
	}
	if answer == nil || m == nil || answer.request != requestOf(a, m, t.site) {
		return
	}

	report := answer.report
	absent := report.Verdict == trial.Ready || report.Verdict == trial.Missing
	switch {
	case answer.err != nil && sent && !isTransient(answer.err):
		report = trial.Report{Verdict: rollout.Refused, Detail: controller.Clip(answer.err.Error(), maxDetail)}
	case answer.err != nil:
		return
	case report.Verdict == trial.Busy:
		report.Verdict = rollout.Admitted
		p.tries = min(p.tries, 2) // the site will soon be free, so keep the backoff short
	case absent && m.Due():
		report = m.Report
	case absent:
		report = trial.Report{Verdict: trial.Missing, Detail: "the site has no record of its trial, as after a restore"}
	default:
		records[target{a.id, t.site.Node}.key()] = a.version
	}
	st.Rollout.Record(t.ID, report, r.cfg.Now())
}
