package router

import (
	"banyan/model"
	"banyan/store"
)

// sendState is the state machine of a request at its origin. Its transitions are pure functions, so
// tests can try every order of responses, losses and restarts.
//
// Each send is preceded by a lookup of the outcome, which has no effect wherever it is interrupted.
// The request is then addressed to the owner's epoch that has just reported it as not done. So at
// most one send takes effect, and an uncertain outcome is known to be uncertain.
type sendState struct {
	fate            model.Fate
	doubt           bool           // an earlier send may have taken effect
	owner           model.Position // the owner's latest revision when it last reported the request as not done
	attempts        uint32         // number of sends
	doubtBeforeSend bool           // the value of doubt before the current send
}

// attemptResult is the result of a lookup or a send.
type attemptResult struct {
	fate     model.Fate     // outcome reported by the owner, or by a node that could not reach it; none if unreported
	owner    model.Position // the revision at which the owner reported it as not done
	leftNode bool           // the request left this node
	broken   bool           // it left this node, and the connection failed before a response
	via      []string
	err      error

	confirmed []store.Change // the audit row of a command's outcome
}

// nextAction is the state machine's next action.
type nextAction uint8

const (
	actionWait nextAction = iota // wait, then look up the outcome again
	actionSend                   // the request has not been executed: send it
	actionEnd                    // the outcome is known
)

// afterLookup is the transition after a lookup.
func (c sendState) afterLookup(attempt *attemptResult) (sendState, nextAction) {
	switch {
	case attempt.fate.Ended():
		return c.end(attempt.fate)
	case attempt.fate == model.FateStarted:
		c.fate, c.doubt = model.FateStarted, true
		return c, actionWait
	case attempt.fate == model.FatePending && !attempt.owner.IsZero():
		c.owner, c.doubt = attempt.owner, false
		return c, actionSend
	case attempt.fate == model.FateNone && isPermanent(attempt.err):
		return c.afterRefusal()
	}
	return c.waiting(), actionWait
}

// beforeSend is the transition before a send.
func (c sendState) beforeSend() sendState {
	c.doubtBeforeSend = c.doubt
	c.doubt = true
	c.fate = model.FateSent
	c.attempts++
	return c
}

// afterSend is the transition after a send.
func (c sendState) afterSend(attempt *attemptResult) (sendState, nextAction) {
	switch {
	case attempt.fate.Ended():
		return c.end(attempt.fate)
	case attempt.fate == model.FatePending && !attempt.owner.IsZero():
		c.owner, c.doubt = attempt.owner, false // the owner has restarted, and has not run it
		return c.waiting(), actionWait
	case attempt.fate == model.FatePending || !attempt.leftNode && !isPermanent(attempt.err):
		c.doubt = c.doubtBeforeSend // it did not reach the owner
		return c.waiting(), actionWait
	case attempt.fate == model.FateStarted:
		c.fate = model.FateStarted
		return c, actionWait
	case attempt.fate == model.FateNone && attempt.err == nil:
		return c.end(model.FateDone) // it has succeeded, though no fate was reported
	case attempt.fate == model.FateNone && isPermanent(attempt.err):
		c.doubt = c.doubtBeforeSend
		return c.afterRefusal()
	}
	c.fate = model.FateSent
	return c, actionWait
}

// afterRefusal is the transition after a node on the path refused the request. That says nothing about
// earlier sends.
func (c sendState) afterRefusal() (sendState, nextAction) {
	if c.doubt {
		return c.end(model.FateUnknown)
	}
	return c.end(model.FateFailed)
}

// afterDeadline is the transition when the deadline passes or the request is abandoned.
func (c sendState) afterDeadline() sendState {
	c, _ = c.end(model.FateExpired)
	if c.doubt {
		c.fate = model.FateUnknown
	}
	return c
}

// waiting sets the outcome of a request that waits for its next attempt: sent if an earlier send
// may have taken effect, and otherwise pending.
func (c sendState) waiting() sendState {
	c.fate = model.FatePending
	if c.doubt {
		c.fate = model.FateSent
	}
	return c
}

func (c sendState) end(fate model.Fate) (sendState, nextAction) {
	c.fate = fate
	return c, actionEnd
}

// isPermanent reports whether an error is permanent, as opposed to a node being unreachable, full or
// broken.
func isPermanent(err error) bool {
	if err == nil {
		return false
	}
	switch model.KindOf(err) {
	case model.KindUnavailable, model.KindTimeout, model.KindCanceled, model.KindUnknownFate, model.KindInternal, model.KindExhausted:
		return false
	}
	return true
}
