package devices

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/hashicorp/go-hclog"

	"banyan/internal/text/clip"
	"banyan/model"
)

// Fixed limits of a sweep, low enough for a small switch on the path and for the number of open
// sockets.
const (
	sweepConcurrency = 128 // addresses probed at once
	sweepRate        = 250 // probes started per second; each is a few packets
	maxProblems      = 5
)

// Sweep probes addresses for devices.
type Sweep struct {
	// Drivers each probe every address.
	Drivers []Discoverer
	// Surveyors each search all addresses at once, at the same time as the Drivers.
	Surveyors []Surveyor
	// Hints are the settings for each driver's probes, by kind.
	Hints map[string]Settings
	// Timeout is how long one driver has for one address.
	Timeout time.Duration
	// Progress is called after each address, never concurrently, with the number of addresses done
	// and devices found.
	Progress func(done, found int)
	// Log receives driver panics and hangs.
	Log hclog.Logger
}

// Sighting is a device found at an address.
type Sighting struct {
	At netip.Addr
	Found
}

// Swept is the result of a sweep.
type Swept struct {
	Done     int        // addresses at which every driver has answered or given up
	Found    []Sighting // by address, then kind
	Problems []string   // the first few errors that prevented probes
}

// Run probes all addresses, at most 128 at a time and 250 probes a second. If ctx ends first, it
// soon returns what it has found so far. A driver that ignores cancellation is abandoned.
func (s *Sweep) Run(ctx context.Context, addresses []netip.Addr) Swept {
	r := &sweepRun{Sweep: s, surveying: len(s.Surveyors)}
	pace := time.NewTicker(time.Second / sweepRate)
	defer pace.Stop()
	slots := make(chan struct{}, sweepConcurrency)
	var probes sync.WaitGroup
	for _, d := range s.Surveyors {
		probes.Go(func() { r.survey(ctx, d, addresses) })
	}
	for _, at := range addresses {
		if !acquire(ctx, slots) {
			break
		}
		probes.Go(func() {
			defer func() { <-slots }()
			r.probeAddress(ctx, at, pace.C)
		})
	}
	probes.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	swept := r.swept
	swept.Done = r.addressesDone()
	swept.Found = slices.Clone(swept.Found) // an abandoned probe may still append
	slices.SortStableFunc(swept.Found, func(a, b Sighting) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Kind, b.Kind)) })
	return swept
}

// sweepRun is the state of one call of Sweep.Run.
type sweepRun struct {
	*Sweep
	mu        sync.Mutex // guards the rest; held while Progress runs
	swept     Swept
	surveying int // surveys that have not run to their end
}

// probeAddress probes one address with all drivers concurrently.
func (r *sweepRun) probeAddress(ctx context.Context, at netip.Addr, pace <-chan time.Time) {
	var probes sync.WaitGroup
	for _, d := range r.Drivers {
		select {
		case <-pace:
		case <-ctx.Done():
			probes.Wait()
			return
		}
		probes.Go(func() { r.probe(ctx, d, at) })
	}
	probes.Wait()
	if ctx.Err() != nil {
		return // some probes may have been cancelled, so the address is not done
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.swept.Done++
	r.Progress(r.addressesDone(), len(r.swept.Found))
}

// probe probes one address with one driver, and abandons the probe if it hangs.
func (r *sweepRun) probe(ctx context.Context, d Discoverer, at netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()

	returned := r.await(ctx, func() {
		var found Found
		var there bool
		err := r.recovering(d, func() (err error) {
			found, there, err = d.Discover(ctx, at, r.Hints[d.Schema().Kind])
			return err
		})

		r.mu.Lock()
		defer r.mu.Unlock()
		switch {
		case err != nil && ctx.Err() == nil:
			r.addProblem(d.Schema().Kind + ": " + errorText(err))
		case err == nil && there:
			r.add(d, Sighting{at, found})
		}
	})
	if !returned {
		r.Log.Warn("discovery probe did not end when it was cancelled", "kind", d.Schema().Kind, "address", at)
	}
}

// await runs work, and abandons it if it outlasts ctx by the grace period.
func (*sweepRun) await(ctx context.Context, work func()) (returned bool) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		work()
	}()
	select {
	case <-ended:
		return true
	case <-ctx.Done():
	}

	select {
	case <-ended:
		return true
	case <-time.After(grace):
		return false
	}
}

// add records a sighting with its texts cleaned. The caller holds mu.
func (r *sweepRun) add(d Driver, s Sighting) {
	s.Kind = d.Schema().Kind
	s.Name = oneLine(s.Name)
	s.Description = oneLine(s.Description)
	r.swept.Found = append(r.swept.Found, s)
}

// addProblem records up to maxProblems distinct errors. The caller holds mu.
func (r *sweepRun) addProblem(text string) {
	if len(r.swept.Problems) < maxProblems && !slices.Contains(r.swept.Problems, text) {
		r.swept.Problems = append(r.swept.Problems, text)
	}
}

// oneLine reduces untrusted text from a device to one printable line of at most 200 bytes.
func oneLine(text string) string {
	const maxBytes = 200
	text = strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, ""), func(c rune) bool { return unicode.IsSpace(c) || !unicode.IsPrint(c) }), " ")
	return clip.Prefix(text, maxBytes)
}

func (r *sweepRun) recovering(d Driver, call func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			r.Log.Error("driver panicked", "kind", d.Schema().Kind, "call", "discover", "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = model.Errorf(model.KindInternal, "the %s driver failed unexpectedly; the node's log has the details", d.Schema().Kind)
		}
	}()
	return call()
}
