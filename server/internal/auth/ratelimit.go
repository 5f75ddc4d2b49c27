package auth

import (
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"banyan/doorstep"
	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/tree"

	"golang.org/x/time/rate"
)

// How much of the interface for people and programs one caller gets. Strangers are whoever shows no valid token, by the address that they come from.
const (
	strangerRate  = 20 // requests a second from one address
	StrangerBurst = 100
	MostStrangers = 65_536 // addresses that are counted apart; all others share one count
	ForgetAfter   = time.Minute
)

// settings of the node, and of a user, where 0 is what the node says.
const (
	SettingAPIRate    = "api_rate"
	SettingAPIBurst   = "api_burst"
	SettingAPIStreams = "api_streams"

	defaultAPIRate    = 2000 // `banyan tree` of a large tree, shown every second, is that much
	defaultAPIBurst   = 4000
	defaultAPIStreams = 50
	MaxAPIRate        = 1_000_000
)

// LimitSettings are those of the node's own context.
func LimitSettings() []model.Setting {
	return []model.Setting{
		{Name: SettingAPIRate, Type: model.TypeInt64, Unit: "1/s", Right: model.RightAdminister, Default: model.Int64(defaultAPIRate),
			Description: "How many requests a second each session and each token may make of the API in the long run; 0 is no limit."},
		{Name: SettingAPIBurst, Type: model.TypeInt64, Right: model.RightAdminister, Default: model.Int64(defaultAPIBurst),
			Description: "How many requests a session or token that was quiet may make at once."},
		{Name: SettingAPIStreams, Type: model.TypeInt64, Right: model.RightAdminister, Default: model.Int64(defaultAPIStreams),
			Description: "How many streams (watch, follow, export) each session and each token may have open; 0 is no limit but that of the node."},
	}
}

// userRateSetting is that of a user.
func userRateSetting() model.Setting {
	return model.Setting{
		Name: SettingAPIRate, Type: model.TypeInt64, Unit: "1/s", Right: model.RightAdminister, Default: model.Int64(0),
		Description: "How many requests a second each session and each token of the user may make of the API, at most twice as many at once; 0 is what the node says.",
	}
}

// CheckLimits refuses limits that are none.
func CheckLimits(p *controller.Proposal) error {
	for _, name := range []string{SettingAPIRate, SettingAPIBurst, SettingAPIStreams} {
		if v, given := p.Given(name); given && (v.Int64() < 0 || v.Int64() > MaxAPIRate) {
			return model.Errorf(model.KindInvalid, "%s is between 0 and %d, not %d", name, MaxAPIRate, v.Int64())
		}
	}
	return nil
}

// limits counts requests by who makes them, and streams: one place for all ways in. What a caller has left is kept with the session or the token, so
// that a request costs a look at a clock; what a caller may is looked up again only after settings have changed.
type limits struct {
	tree    *tree.Tree
	Now     func() time.Time
	Changes atomic.Uint64 // of the node's or a user's settings, counted from 1
	Refused atomic.Int64

	Mu        sync.Mutex // guards the rest
	Strangers map[string]*stranger
	crowd     stranger // those for whom there is no room
	swept     time.Time
}

// Allowance is what a session or a token may, and has left.
type Allowance struct {
	mu      sync.Mutex // guards the rest
	changes uint64     // as of which it is
	Rate    *rate.Limiter
	streams int64 // most that may be open
}

// stranger is what an address has left.
type stranger struct {
	rate *rate.Limiter
	used time.Time
}

func newLimits(t *tree.Tree, now func() time.Time) *limits {
	l := &limits{tree: t, Now: now, Strangers: map[string]*stranger{}}
	l.crowd.rate = rate.NewLimiter(strangerRate, StrangerBurst)
	l.Changes.Store(1)
	return l
}

// observe marks that limits may have changed.
func (l *limits) observe(changed []tree.Context, _ []tree.Tombstone) {
	for i := range changed {
		if kind := changed[i].Schema.Kind; kind == controller.KindNode || kind == controller.KindUser {
			l.Changes.Add(1)
			return
		}
	}
}

// TooMany says that a caller asks too often, and how long that lasts.
type TooMany struct {
	what  *model.Error
	After time.Duration
}

// Error is what happened.
func (t TooMany) Error() string { return t.what.Error() }

// Unwrap is the same with its kind.
func (t TooMany) Unwrap() error { return t.what }

// RetryAfter is how long to wait.
func (t TooMany) RetryAfter() time.Duration { return t.After }

// Admit counts a request of a caller, or of a stranger by the address, HOST:PORT, or refuses it.
func (l *limits) Admit(c *Caller, address string) error {
	now := l.Now()
	if c.Allowance == nil {
		return l.admitStranger(doorstep.SourceOf(address), now)
	}
	a := c.Allowance
	a.mu.Lock()
	defer a.mu.Unlock()
	l.refresh(a, c.Principal.Chain.Person.Name, now)
	return l.take(a.Rate, now, "the setting "+SettingAPIRate+" of "+controller.SystemPath.String()+" or of the user says how many are allowed")
}

// refresh brings an allowance up to date; its mutex is held.
func (l *limits) refresh(a *Allowance, user string, now time.Time) {
	changes := l.Changes.Load()
	if a.changes == changes {
		return
	}
	limit, burst, streams := l.allowed(user)
	if a.Rate == nil {
		a.Rate = rate.NewLimiter(limit, burst)
	}
	if a.Rate.Limit() != limit || a.Rate.Burst() != burst {
		a.Rate.SetLimitAt(now, limit)
		a.Rate.SetBurstAt(now, burst)
	}
	a.streams, a.changes = streams, changes
}

// allowed is what each session and token of a user may.
func (l *limits) allowed(user string) (limit rate.Limit, burst int, streams int64) {
	perSecond, atOnce := int64(defaultAPIRate), int64(defaultAPIBurst)
	streams = defaultAPIStreams
	if c, there := l.tree.Lookup(controller.SystemPath); there && c.Schema.SettingIndex(SettingAPIRate) >= 0 {
		perSecond, atOnce = c.SettingNamed(SettingAPIRate).Int64(), c.SettingNamed(SettingAPIBurst).Int64()
		streams = c.SettingNamed(SettingAPIStreams).Int64()
	}
	if c, enabled := EnabledUser(l.tree, user); enabled {
		if own := c.SettingNamed(SettingAPIRate).Int64(); own > 0 {
			perSecond, atOnce = own, 2*own
		}
	}
	if perSecond == 0 {
		return rate.Inf, 0, streams
	}
	return rate.Limit(perSecond), int(max(1, atOnce)), streams
}

func (l *limits) admitStranger(source string, now time.Time) error {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	of := l.Strangers[source]
	if of == nil {
		of = l.newStranger(source, now)
	}
	of.used = now
	return l.take(of.rate, now, "who shows a valid token may ask more often")
}

// newStranger makes room for an address; where there is none it counts with all others that have none. The mutex is held.
func (l *limits) newStranger(source string, now time.Time) *stranger {
	if now.Sub(l.swept) >= ForgetAfter {
		l.swept = now
		for other, of := range l.Strangers {
			if now.Sub(of.used) >= ForgetAfter { // it has all again: the burst is back within seconds
				delete(l.Strangers, other)
			}
		}
	}
	if len(l.Strangers) >= MostStrangers {
		return &l.crowd
	}
	of := &stranger{rate: rate.NewLimiter(strangerRate, StrangerBurst)}
	l.Strangers[source] = of
	return of
}

// take takes one request out of what is left.
func (l *limits) take(left *rate.Limiter, now time.Time, remedy string) error {
	if left.AllowN(now, 1) {
		return nil
	}
	l.Refused.Add(1)
	wait := time.Duration((1 - left.TokensAt(now)) / float64(left.Limit()) * float64(time.Second))
	return TooMany{&model.Error{
		Kind: model.KindExhausted, Detail: "too many requests", Remedy: "try again in " + max(wait.Round(time.Millisecond), time.Millisecond).String() + "; " + remedy,
	}, wait}
}

// AdmitStream counts a stream of a caller, or refuses it; leaveStream counts it out again.
func (l *limits) AdmitStream(c *Caller) error {
	if c.Allowance == nil {
		return nil
	}
	c.Allowance.mu.Lock()
	l.refresh(c.Allowance, c.Principal.Chain.Person.Name, l.Now())
	most := c.Allowance.streams
	c.Allowance.mu.Unlock()
	if open := c.streams.Add(1); most > 0 && open > most {
		c.streams.Add(-1)
		l.Refused.Add(1)
		return &model.Error{
			Kind: model.KindExhausted, Detail: strconv.FormatInt(most, 10) + " streams are open with this session or token, no more are allowed",
			Remedy: "end some, or watch several addresses with one; the setting " + SettingAPIStreams + " of " + controller.SystemPath.String() + " says how many are allowed",
		}
	}
	return nil
}

// LeaveStream counts a stream out.
func (l *limits) LeaveStream(c *Caller) {
	if c.Allowance != nil {
		c.streams.Add(-1)
	}
}
