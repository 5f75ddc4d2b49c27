package auth

import (
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"

	"golang.org/x/time/rate"
)

// API rate limits for unauthenticated clients, which are counted by source address.
const (
	anonymousRate = 20 // requests per second from one address
	StrangerBurst = 100
	MostStrangers = 65_536 // addresses tracked separately; further ones share one limit
	ForgetAfter   = time.Minute
)

// The node's rate limit settings. A user also has api_rate, where 0 means the node's value.
const (
	SettingAPIRate    = "api_rate"
	SettingAPIBurst   = "api_burst"
	SettingAPIStreams = "api_streams"

	defaultAPIRate    = 2000 // enough to refresh `banyan tree` on a large tree every second
	defaultAPIBurst   = 4000
	defaultAPIStreams = 50
	MaxAPIRate        = 1_000_000
)

// LimitSettings returns the rate limit settings of /system.
func LimitSettings() []model.Setting {
	return []model.Setting{
		model.Option(SettingAPIRate, model.Plain, model.Int64(defaultAPIRate), "Sustained API requests per second allowed for each session and token. 0 means no limit.").In("1/s").ForAdministrators(),
		model.Option(SettingAPIBurst, model.Plain, model.Int64(defaultAPIBurst), "API requests that an idle session or token may make in one burst.").ForAdministrators(),
		model.Option(SettingAPIStreams, model.Plain, model.Int64(defaultAPIStreams),
			"Open streams (watch, follow, export) allowed for each session and token. With 0, only the node's overall limit applies.").ForAdministrators(),
	}
}

// userRateSetting returns a user's api_rate setting.
func userRateSetting() model.Setting {
	return model.Option(SettingAPIRate, model.Plain, model.Int64(0),
		"API requests per second allowed for each of the user's sessions and tokens, with bursts of twice that. 0 uses the node's limit.").In("1/s").ForAdministrators()
}

// CheckLimits refuses rate limit settings that are out of range.
func CheckLimits(p *controller.Proposal) error {
	for _, name := range []string{SettingAPIRate, SettingAPIBurst, SettingAPIStreams} {
		if v, given := p.Given(name); given && (v.Int64() < 0 || v.Int64() > MaxAPIRate) {
			return model.Errorf(model.KindInvalid, "%s must be between 0 and %d, not %d", name, MaxAPIRate, v.Int64())
		}
	}
	return nil
}

// limits rate-limits requests and counts streams per caller, for all API protocols. The state lives
// in the session or token, so a request needs no lookup. The settings are read again only after
// they change.
type limits struct {
	tree    *tree.Tree
	Now     func() time.Time
	Changes atomic.Uint64 // counts changes to the node's or a user's settings, from 1
	Refused atomic.Int64

	mu        sync.Mutex // guards the fields below
	Strangers map[string]*addressBucket
	overflow  addressBucket // shared by the addresses beyond MostStrangers
	swept     time.Time
}

// Allowance holds the limits and the token bucket of one session or API token.
type Allowance struct {
	mu      sync.Mutex // guards the fields below
	changes uint64     // the value of limits.Changes that it reflects
	Rate    *rate.Limiter
	streams int64 // maximum open streams
}

// addressBucket is the token bucket of one unauthenticated address.
type addressBucket struct {
	rate *rate.Limiter
	used time.Time
}

func newLimits(t *tree.Tree, now func() time.Time) *limits {
	l := &limits{tree: t, Now: now, Strangers: map[string]*addressBucket{}}
	l.overflow.rate = rate.NewLimiter(anonymousRate, StrangerBurst)
	l.Changes.Store(1)
	return l
}

// NewAddressLimit returns a per-address rate limit like that of unauthenticated clients. Addresses
// are given as HOST:PORT. It has its own buckets, so exhausting it does not block logins.
func NewAddressLimit(now func() time.Time) (admits func(address string) bool) {
	l := newLimits(nil, now)
	return func(address string) bool { return l.admitAnonymous(connlimit.SourceOf(address), now()) == nil }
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

// TooMany is the error for a caller who exceeds the rate limit.
type TooMany struct {
	what  *model.Error
	After time.Duration
}

// Error implements error.
func (t TooMany) Error() string { return t.what.Error() }

// Unwrap returns the underlying *model.Error.
func (t TooMany) Unwrap() error { return t.what }

// RetryAfter returns how long to wait before retrying.
func (t TooMany) RetryAfter() time.Duration { return t.After }

// Admit counts a request or refuses it. Unauthenticated callers are counted by address, given as
// HOST:PORT.
func (l *limits) Admit(c *Caller, address string) error {
	now := l.Now()
	if c.Allowance == nil {
		return l.admitAnonymous(connlimit.SourceOf(address), now)
	}
	a := c.Allowance
	a.mu.Lock()
	defer a.mu.Unlock()
	l.refresh(a, c.Principal.Chain.Person.Name, now)
	return l.take(a.Rate, now, "the setting "+SettingAPIRate+" of "+controller.SystemPath.String()+" or of the user sets the limit")
}

// refresh applies changed settings to an allowance. a.mu must be held.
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

// allowed returns the limits for each session and token of a user.
func (l *limits) allowed(user string) (limit rate.Limit, burst int, streams int64) {
	perSecond, atOnce := int64(defaultAPIRate), int64(defaultAPIBurst)
	streams = defaultAPIStreams
	if c, there := l.tree.Lookup(controller.SystemPath); there && c.Schema.SettingIndex(SettingAPIRate) >= 0 {
		perSecond = c.SettingNamed(SettingAPIRate).Int64()
		atOnce = c.SettingNamed(SettingAPIBurst).Int64()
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

func (l *limits) admitAnonymous(source string, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	bucket := l.Strangers[source]
	if bucket == nil {
		bucket = l.newAddressBucket(source, now)
	}
	bucket.used = now
	return l.take(bucket.rate, now, "authenticated callers have a higher limit")
}

// newAddressBucket starts tracking an address, or returns the shared bucket if the table is full. l.mu
// must be held.
func (l *limits) newAddressBucket(source string, now time.Time) *addressBucket {
	if now.Sub(l.swept) >= ForgetAfter {
		l.swept = now
		for other, bucket := range l.Strangers {
			if now.Sub(bucket.used) >= ForgetAfter { // its bucket has long been full again
				delete(l.Strangers, other)
			}
		}
	}
	if len(l.Strangers) >= MostStrangers {
		return &l.overflow
	}
	bucket := &addressBucket{rate: rate.NewLimiter(anonymousRate, StrangerBurst)}
	l.Strangers[source] = bucket
	return bucket
}

// take spends one token, or returns TooMany.
func (l *limits) take(limiter *rate.Limiter, now time.Time, hint string) error {
	if limiter.AllowN(now, 1) {
		return nil
	}
	l.Refused.Add(1)
	wait := time.Duration((1 - limiter.TokensAt(now)) / float64(limiter.Limit()) * float64(time.Second))
	return TooMany{&model.Error{
		Kind: model.KindExhausted, Detail: "too many requests", Remedy: "try again in " + max(wait.Round(time.Millisecond), time.Millisecond).String() + "; " + hint,
	}, wait}
}

// AdmitStream counts a caller's new stream, or refuses it. Call LeaveStream when the stream ends.
func (l *limits) AdmitStream(c *Caller) error {
	if c.Allowance == nil {
		return nil
	}
	c.Allowance.mu.Lock()
	l.refresh(c.Allowance, c.Principal.Chain.Person.Name, l.Now())
	maxStreams := c.Allowance.streams
	c.Allowance.mu.Unlock()
	if open := c.streams.Add(1); maxStreams > 0 && open > maxStreams {
		c.streams.Add(-1)
		l.Refused.Add(1)
		return &model.Error{
			Kind: model.KindExhausted, Detail: strconv.FormatInt(maxStreams, 10) + " streams are open with this session or token, no more are allowed",
			Remedy: "close some, or watch several addresses with one stream; the setting " + SettingAPIStreams + " of " + controller.SystemPath.String() + " sets the limit",
		}
	}
	return nil
}

// LeaveStream uncounts a stream.
func (l *limits) LeaveStream(c *Caller) {
	if c.Allowance != nil {
		c.streams.Add(-1)
	}
}

// ForgetAddresses gives every unauthenticated address a full burst again. It is for tests.
func (l *limits) ForgetAddresses() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.Strangers)
}
