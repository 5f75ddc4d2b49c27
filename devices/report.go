package devices

import (
	"errors"
	"time"

	"banyan/model"
)

// The values of the variable called state.
const (
	StateStarting      = "starting"      // not polled yet
	StateOK            = "ok"            // the last poll succeeded
	StateNoResponse    = "no-response"   // the device did not answer in time, or hangs
	StateFailed        = "failed"        // the device, or its driver, answered with an error
	StateSuspended     = "suspended"     // not polled, because its parent is down
	StateDisabled      = "disabled"      // switched off by its settings
	StateMisconfigured = "misconfigured" // its settings cannot be used
)

// faultClass is a type of failure: the device's state, and the quality that its values get.
type faultClass struct {
	state   string
	quality model.Quality
}

var (
	faultNoResponse    = faultClass{StateNoResponse, model.QualityNoReply}
	faultFailed        = faultClass{StateFailed, model.Quality{Level: model.Bad, Reason: model.ReasonFailed}}
	faultSuspended     = faultClass{StateSuspended, model.Quality{Level: model.Bad, Reason: model.ReasonParent}}
	faultDisabled      = faultClass{StateDisabled, model.Quality{Level: model.Uncertain, Reason: model.ReasonDisabled}}
	faultMisconfigured = faultClass{StateMisconfigured, model.Quality{Level: model.Bad, Reason: model.ReasonNotSet}}
)

// fault is a failure with its message and start time. The zero value means none.
type fault struct {
	class faultClass
	text  string
	since model.Time
}

func (f fault) none() bool { return f.class.state == "" }

// report is a device's own status. The instance's mu guards it and is held while it is published,
// so that readers see changes in order.
type report struct {
	began      bool  // at least one poll has finished
	suspension fault // set while the device is suspended
	poll       fault
	stream     fault
	polls      int64
	took       time.Duration

	answering bool // a slow poll has had answers, which ends the state starting
	halfway   bool // the last poll failed after it had had answers

	state string // as last published
	since model.Time
	text  string
}

// current returns the state to show and its message. A poll's fault takes precedence over a stream's.
func (r *report) current() (state, text string) {
	switch {
	case !r.suspension.none():
		return r.suspension.class.state, r.suspension.text
	case !r.poll.none():
		return r.poll.class.state, r.poll.text
	case !r.stream.none():
		return r.stream.class.state, r.stream.text
	case !r.began && !r.answering:
		return StateStarting, ""
	}
	return StateOK, ""
}

// classify converts a driver's error to a fault. Nil gives the zero fault.
func classify(err error) fault {
	if err == nil {
		return fault{}
	}
	f := fault{class: faultFailed, text: errorText(err), since: model.TimeOf(time.Now())}
	if kind := model.KindOf(err); kind == model.KindUnavailable || kind == model.KindTimeout {
		f.class = faultNoResponse
	}
	return f
}

// errorText returns an error's text without the path. The text is shown on other nodes too, whose
// users need not know this node's paths.
func errorText(err error) string {
	var e *model.Error
	if !errors.As(err, &e) || err.Error() != e.Error() {
		return err.Error()
	}
	bare := *e
	bare.Op = ""
	bare.Path = model.Root
	bare.Name = ""
	if e.Name != "" {
		return e.Name + ": " + bare.Error()
	}
	return bare.Error()
}

// continuing returns f with the start time of before, if both are the same class of fault.
func (f fault) continuing(before fault) fault {
	if f.class == before.class && !f.none() {
		f.since = before.since
	}
	return f
}

func (l *instance) publishStarting() { l.publishReport(false) }

func (l *instance) publishRefused(class faultClass, err error) {
	l.report.poll = fault{class: class, text: errorText(err), since: model.TimeOf(time.Now())}
	l.fail(l.report.poll)
}

func (l *instance) publishPoll(f fault, took time.Duration) {
	r := &l.report
	r.began, r.took = true, took
	r.polls++
	r.poll = f.continuing(r.poll)
	if f.none() {
		l.publishReport(false)
		return
	}
	l.fail(r.poll)
}

func (l *instance) publishStreamFailed(f fault) {
	l.report.stream = f.continuing(l.report.stream)
	l.fail(l.report.stream)
}

// clearStreamFault clears a stream's fault, because a sample has arrived.
func (l *instance) clearStreamFault() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.report.stream.none() {
		l.report.stream = fault{}
		l.publishReport(false)
	}
}

// fail marks all variables with the fault's quality, and then republishes the device's status
// variables, which remain good.
func (l *instance) fail(f fault) {
	l.sink.Fail(f.class.quality, f.since)
	l.publishReport(true)
}

// publishReport publishes the common variables: always the counters, and the state if it changed or
// all is set.
func (l *instance) publishReport(all bool) {
	r := &l.report
	now := model.TimeOf(time.Now())
	batch := make([]Update, 0, offsetLastPollDuration+1)
	add := func(offset int, v model.Value) {
		batch = append(batch, Update{Variable: l.firstCommon + offset, Value: v, Source: now})
	}
	if state, text := r.current(); all || state != r.state || text != r.text {
		if state != r.state {
			r.state, r.since = state, now
			l.polling.dependencies.setState(l.id, state, now)
		}
		r.text = text
		add(offsetState, model.String(state))
		add(offsetStateSince, model.Instant(r.since))
		add(offsetLastError, model.String(text))
	}
	add(offsetPolls, model.Int64(r.polls))
	if r.began {
		add(offsetLastPollDuration, model.Duration(r.took))
	}
	l.sink.Publish(batch)
}
