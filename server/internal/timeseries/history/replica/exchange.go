package replica

import (
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"banyan/failover"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/ship"

	"github.com/hashicorp/go-hclog"
)

const (
	offerTimeout = 20 * time.Second
	// pageTimeout bounds the wait for a page, and for a member that is storing what it got.
	pageTimeout = 5 * time.Minute
)

// exchange replicates one open archive to and from the other members.
type exchange struct {
	archive *archive.Archive
	replica *ship.Log
	leads   bool
	refresh func(context.Context) error // updates the archive's contexts, which a frame may refer to
	peers   failover.Peers
	log     hclog.Logger
	ended   <-chan struct{}
	work    sync.WaitGroup

	sweeping sync.Mutex // allows one sweep at a time, and guards sweep, sweptKey and repaired
	sweep    *ship.Sweep
	sweptKey string    // of the member that sweep is from
	repaired time.Time // when the last repair began
	seen     sync.Map  // a status for each member, by key
}

// reply answers a ship.Want: with one offer, or with pages until the last.
type reply struct {
	Offer   *ship.Offer
	Page    *ship.Page
	Problem string
	// Damage comes with an offer, and describes the member's missing or damaged files.
	Damage string
}

// stream is a connection between members that carries gob.
type stream struct {
	conn    net.Conn
	encoder *gob.Encoder
	decoder *gob.Decoder
	stop    func() bool
}

func newStream(ctx context.Context, conn net.Conn) *stream {
	return &stream{conn, gob.NewEncoder(conn), gob.NewDecoder(conn), context.AfterFunc(ctx, func() { _ = conn.Close() })}
}

func (s *stream) close() {
	s.stop()
	_ = s.conn.Close() // nothing is waiting to be sent
}

func (s *stream) send(message any) error {
	return errors.Join(s.conn.SetWriteDeadline(time.Now().Add(pageTimeout)), s.encoder.Encode(message))
}

func (s *stream) receive(message any, timeout time.Duration) error {
	return errors.Join(s.conn.SetReadDeadline(time.Now().Add(timeout)), s.decoder.Decode(message))
}

// refusal is the error of another member that could not answer.
type refusal string

// Error returns that member's words.
func (r refusal) Error() string { return string(r) }

func (s *stream) reply(timeout time.Duration) (r reply, err error) {
	if err = s.receive(&r, timeout); err == nil && r.Offer == nil && r.Page == nil {
		err = refusal(r.Problem)
	}
	return r, err
}

// Serve implements failover.Companion.
func (m *Member) Serve(ctx context.Context, conn net.Conn) error {
	m.mu.Lock()
	x := m.current
	if x == nil {
		m.mu.Unlock()
		return nil // between two roles; the other member tries again
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	x.work.Go(func() {
		select {
		case <-x.ended:
			cancel()
		case <-ctx.Done():
		}
	})
	x.work.Add(1)
	defer x.work.Done()
	m.mu.Unlock()

	s := newStream(ctx, conn)
	defer s.close()
	asker := x.replica.NewAsker()
	defer asker.Close()
	for {
		var want ship.Want
		if err := s.receive(&want, pageTimeout); err != nil {
			return err
		}
		if want.Sweep == nil {
			asker.Asked(&want)
		}
		if err := x.answer(ctx, s, &want); err != nil {
			return errors.Join(err, s.send(&reply{Problem: err.Error()}))
		}
	}
}

func (x *exchange) answer(ctx context.Context, s *stream, want *ship.Want) error {
	if want.Sweep == nil {
		offer, err := x.replica.Offer(ctx, want)
		if err != nil {
			return err
		}
		return s.send(&reply{Offer: offer, Damage: archive.DamageText(x.archive.FileProblems().Damaged)})
	}
	began := time.Now()
	return x.replica.Export(ctx, want.Sweep, func(page *ship.Page) error {
		x.throttle(ctx, began)
		err := s.send(&reply{Page: page})
		began = time.Now()
		return err
	})
}

// throttle limits a leader's part in a sweep to half of one CPU, and leaves the disk to its other work.
func (x *exchange) throttle(ctx context.Context, began time.Time) {
	if x.leads {
		backoff.Sleep(ctx, min(time.Since(began), time.Second))
	}
}

func (x *exchange) member(key string) (m failover.Member, err error) {
	others := x.peers.Others()
	i := slices.IndexFunc(others, func(m failover.Member) bool { return m.Key == key })
	if i < 0 {
		return m, model.Errorf(model.KindNotFound, "the member was removed")
	}
	return others[i], nil
}

func (x *exchange) dial(ctx context.Context, key string) (*stream, error) {
	m, err := x.member(key)
	if err != nil {
		return nil, err
	}
	conn, err := x.peers.Dial(ctx, &m)
	if err != nil {
		return nil, err
	}
	return newStream(ctx, conn), nil
}

// pull copies from one member until ctx ends.
func (x *exchange) pull(ctx context.Context, key string) {
	defer x.seen.Delete(key)
	for more := true; more; more = backoff.Sleep(ctx, pullInterval/2) {
		s, err := x.dial(ctx, key)
		if err == nil {
			err = x.pullOffers(ctx, key, s)
			s.close()
		}
		if ctx.Err() == nil {
			x.note(key, status{err: err})
			x.log.Debug("history was not copied from a member", "error", err)
		}
	}
}

func (x *exchange) pullOffers(ctx context.Context, key string, s *stream) error {
	for {
		want, err := x.replica.Want(ctx)
		if err != nil {
			return err
		}
		if err := s.send(want); err != nil {
			return err
		}
		r, err := s.reply(offerTimeout)
		if err != nil || r.Offer == nil {
			return err
		}
		began := time.Now()
		x.note(key, status{runs: r.Offer.Runs, damage: r.Damage})
		if err := errors.Join(x.refresh(ctx), ctx.Err()); err != nil {
			return err
		}
		if err := x.replica.Accept(ctx, key, r.Offer); err != nil {
			return err
		}
		if len(r.Offer.Beyond) > 0 && x.sweeping.TryLock() {
			x.work.Go(func() {
				defer x.sweeping.Unlock()
				if err := x.pullPages(ctx, key, r.Offer); err != nil && ctx.Err() == nil {
					x.log.Debug("a sweep of history was interrupted", "error", err)
				}
			})
		}
		x.repairFrom(ctx, key, &r)
		if r.Offer.More {
			x.throttle(ctx, began)
		} else if !backoff.Sleep(ctx, pullInterval) {
			return ctx.Err()
		}
	}
}

// pullPages sweeps the runs that an offer could not supply, while frames of other runs continue to
// arrive. It resumes an interrupted sweep from the same member.
func (x *exchange) pullPages(ctx context.Context, key string, offer *ship.Offer) error {
	if x.sweep == nil || x.sweptKey != key {
		x.sweep, x.sweptKey = x.replica.PlanSweep(offer), key
	}
	if x.sweep == nil {
		return nil
	}
	err := x.fetch(ctx, key, x.sweep, func(*ship.Page) {})
	if err == nil {
		x.log.Info("history was copied from another member")
	}
	if err == nil || errors.As(err, new(refusal)) { // the member may no longer have what it offered
		x.sweep = nil
	}
	return err
}

// fetch runs a sweep from a member, and passes on each page that it has stored.
func (x *exchange) fetch(ctx context.Context, key string, sweep *ship.Sweep, stored func(*ship.Page)) error {
	s, err := x.dial(ctx, key)
	if err != nil {
		return err
	}
	defer s.close()
	if err := s.send(&ship.Want{Sweep: sweep}); err != nil {
		return err
	}

	for {
		r, err := s.reply(pageTimeout)
		if err != nil || r.Page == nil {
			return cmp.Or(err, error(refusal("the member has sent no page")))
		}
		began := time.Now()
		if err := x.replica.AcceptPage(ctx, key, sweep, r.Page); err != nil {
			return err
		}
		stored(r.Page)
		if r.Page.Last {
			return nil
		}
		x.throttle(ctx, began)
	}
}
