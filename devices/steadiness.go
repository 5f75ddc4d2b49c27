package devices

import (
	"math"
	"math/bits"
	"time"

	"banyan/model"
)

const (
	// recentPolls is the window over which failures are counted. A device that fails a tenth of its
	// polls at random gets through that many in a row once in 500 tries.
	recentPolls = 60

	// intermittentLapses is how many separate runs of failed polls make a fault intermittent. An
	// outage is one run however long it lasts, and a reboot is often two.
	intermittentLapses = 5

	// stillFailingPolls is how recent the last failure must be, so that a burst that is over does
	// not outlast the delay of an alert.
	stillFailingPolls = 20

	// briefLapsePolls is the longest run of failed polls that does not look like an outage.
	briefLapsePolls = 2

	// provingPolls is how many good polls in a row it takes to make up for one run of failed ones.
	// They make up for any number of runs if they span provingTime, as those of a slow schedule do.
	provingPolls = 10
	provingTime  = 30 * time.Minute
)

// Steadiness says whether a device's polls keep failing now and then. It describes the polls since
// the device was started.
type Steadiness struct {
	FailedPercent float64 // of the recent polls
	LastError     string  // of the last failed poll

	// FailingSince is the first failure that good polls have not made up for, and GoodSince the first good
	// poll after the last failure. Each is zero if there is none.
	FailingSince, GoodSince time.Time

	Intermittent bool // polls keep failing, with good ones between them
	Relapsing    bool // it has failed again soon after a failure, so a good poll proves no recovery yet
	Steady       bool // enough polls in a row have succeeded to rule out an intermittent fault
}

// pollRecord holds the outcomes of a device's polls.
type pollRecord struct {
	failures uint64 // bit n is set if the nth last poll failed
	polls    int    // up to recentPolls

	good      int // polls in a row that have succeeded
	goodSince time.Time
	steady    bool

	lapses       int // runs of failed polls that good polls have not made up for
	run          int // length of the last run
	relapsing    bool
	failingSince time.Time
	lastError    string
}

// add records the outcome of a poll.
func (r *pollRecord) add(failed bool, now time.Time) {
	r.polls = min(r.polls+1, recentPolls)
	r.failures = r.failures << 1 & (1<<recentPolls - 1)
	if failed {
		if r.lapses == 0 {
			r.failingSince = now
		}
		r.goodSince = time.Time{}
		r.addFailure()
		return
	}

	if r.good == 0 {
		r.goodSince = now
	}
	r.good = min(r.good+1, recentPolls)
	r.steady = r.good == recentPolls || r.good >= provingPolls && now.Sub(r.goodSince) >= provingTime
	if r.steady {
		r.failures = 0
	}
	if r.steady || r.good >= provingPolls*r.lapses {
		r.lapses = 0
		r.relapsing = false
		r.failingSince = time.Time{}
	}
}

func (r *pollRecord) addFailure() {
	r.failures |= 1
	if r.good > 0 || r.lapses == 0 {
		afterBriefLapse := r.lapses > 0 && r.run <= briefLapsePolls
		r.relapsing = r.relapsing || afterBriefLapse || r.intermittent()
		r.lapses++
		r.run = 0
	}
	r.run++
	r.good = 0
	r.steady = false
}

func (r *pollRecord) intermittent() bool {
	runs := bits.OnesCount64(r.failures &^ (r.failures << 1))
	return runs >= intermittentLapses && bits.TrailingZeros64(r.failures) < stillFailingPolls
}

// Steadiness returns how steadily a device answers. It is the zero value for one that does not run.
func (m *Manager) Steadiness(id model.ContextID) Steadiness {
	l, err := m.instance(id)
	if err != nil {
		return Steadiness{}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	r := &l.outcomes
	return Steadiness{
		FailedPercent: math.Round(100 * float64(bits.OnesCount64(r.failures)) / float64(max(r.polls, 1))),
		Intermittent:  r.intermittent(), Relapsing: r.relapsing, Steady: r.steady,
		LastError: r.lastError, FailingSince: r.failingSince, GoodSince: r.goodSince,
	}
}
