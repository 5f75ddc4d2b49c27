// Package usage stores the daily counts of tenants, also of removed ones. It neither measures them
// (package tenants) nor checks rights (package reports).
package usage

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/store"
)

// Record spaces. Both use the ID of a tenant's context, so a new tenant of the same name starts anew.
const (
	spaceTenants = "usage-tenants" // a Tenant, by ID
	spaceMonths  = "usage-months"  // the Counts of each day of a month, by YYYY-MM/ID
)

const (
	// KeptMonths is how many whole months are kept besides the current one.
	KeptMonths = 25
	// Unknown is the count of what could not be measured.
	Unknown = -1

	monthLayout = "2006-01"
	perCommit   = 500 // records
)

// Indexes of Counts. Storage is in whole MiB, so that it seldom rises and is seldom written.
const (
	Devices = iota
	Probes
	Users
	Storage
)

// Counts are what a tenant has at one time, or the highest numbers of a day in UTC.
type Counts [4]int64

// Unmeasured are the counts of a day without a measurement.
var Unmeasured = Counts{Unknown, Unknown, Unknown, Unknown}

// Tenant is a present or former tenant.
type Tenant struct {
	ID   string `json:"-"`
	Name string `json:"name"`
	// First and Last are the first and the last day on which it was seen, like 2027-01-31.
	First string `json:"first"`
	Last  string `json:"last"`
}

// Measurement is the present counts of a tenant. First and Last are not set.
type Measurement struct {
	Tenant
	Counts Counts
}

// Recorder measures once a minute, and writes only when a day begins or one of its counts rises.
type Recorder struct {
	Env     controller.Env
	Measure func() []Measurement

	mu      sync.Mutex // guards the rest, and is held during a round
	running bool
	day     string
	stored  map[string]Measurement // what the store has for day, by ID
}

// Run records until ctx ends.
func (r *Recorder) Run(ctx context.Context) error {
	setRunning := func(running bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.running = running
		r.day = "" // another member of the cluster may write meanwhile
	}
	setRunning(true)
	defer setRunning(false)
	for {
		r.Record(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Minute):
		}
	}
}

// Record measures now, unless this node does not lead its cluster. The next round repeats a failed one.
func (r *Recorder) Record(ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.running {
		return
	}
	if err := r.round(ctx, r.Env.Now().UTC()); err != nil {
		r.day = ""
		if ctx.Err() == nil {
			r.Env.Log.Warn("the usage of tenants was not stored", "error", err)
		}
	}
}

func (r *Recorder) round(ctx context.Context, now time.Time) (err error) {
	var changes []store.Change
	if day := now.Format(time.DateOnly); day != r.day {
		r.day = day
		r.stored = map[string]Measurement{}
		if changes, err = r.expired(ctx, r.KeptFrom()); err != nil {
			return err
		}
	}

	for _, m := range r.Measure() {
		before, known := r.stored[m.ID]
		if known && highest(before.Counts, m.Counts) == before.Counts {
			continue
		}
		records, err := r.raise(ctx, &m, now)
		if err != nil {
			return err
		}
		changes = append(changes, records...)
		r.stored[m.ID] = m
	}

	for part := range slices.Chunk(changes, perCommit) {
		if _, err := r.Env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: part}); err != nil {
			return err
		}
	}
	return nil
}

func highest(a, b Counts) Counts {
	for i := range a {
		a[i] = max(a[i], b[i])
	}
	return a
}

// raise merges a measurement with the stored counts of its day, and returns the records to write.
func (r *Recorder) raise(ctx context.Context, m *Measurement, now time.Time) ([]store.Change, error) {
	seen := Tenant{First: r.day}
	if err := r.load(ctx, spaceTenants, m.ID, &seen); err != nil {
		return nil, err
	}
	m.First = min(seen.First, r.day)
	m.Last = r.day

	days, err := r.Month(ctx, m.ID, now)
	if err != nil {
		return nil, err
	}
	m.Counts = highest(days[now.Day()-1], m.Counts)
	days[now.Day()-1] = m.Counts

	tenant, _ := json.Marshal(m.Tenant) // both have only texts and numbers
	month, _ := json.Marshal(days)
	return []store.Change{
		store.PutRecord{Space: spaceTenants, Key: m.ID, Value: tenant},
		store.PutRecord{Space: spaceMonths, Key: monthKey(m.ID, now), Value: month},
	}, nil
}

func monthKey(id string, at time.Time) string { return at.Format(monthLayout) + "/" + id }

// load leaves into unchanged if there is no such record.
func (r *Recorder) load(ctx context.Context, space, key string, into any) error {
	value, found, err := r.Env.Store.Record(ctx, space, key)
	if err != nil || !found {
		return err
	}
	if err := json.Unmarshal(value, into); err != nil {
		return fmt.Errorf("reading the usage record %s: %w", key, err)
	}
	return nil
}

// Month returns a tenant's counts for 31 days from the first of the month of a time.
func (r *Recorder) Month(ctx context.Context, id string, at time.Time) (days []Counts, err error) {
	err = r.load(ctx, spaceMonths, monthKey(id, at), &days)
	for len(days) < 31 {
		days = append(days, Unmeasured)
	}
	return days, err
}

// Tenants returns all tenants that have counts, by name and then by age.
func (r *Recorder) Tenants(ctx context.Context) (all []Tenant, err error) {
	err = r.Env.Store.Records(ctx, spaceTenants, "", func(id string, value []byte) error {
		all = append(all, Tenant{ID: id})
		return json.Unmarshal(value, &all[len(all)-1])
	})
	slices.SortFunc(all, func(a, b Tenant) int {
		return slices.Compare([]string{a.Name, a.First, a.Last, a.ID}, []string{b.Name, b.First, b.Last, b.ID})
	})
	return all, err
}

// KeptFrom returns the first day whose counts are kept.
func (r *Recorder) KeptFrom() string {
	now := r.Env.Now().UTC()
	first := time.Date(now.Year(), now.Month()-KeptMonths, 1, 0, 0, 0, 0, time.UTC)
	cutoff := r.Env.Cutoff(now.Sub(first) - time.Minute) // it is earlier after downtime, or a jump of the clock
	return cutoff.UTC().Format(monthLayout) + "-01"
}

// expired returns the deletions of the months before a day, and of the tenants that have no others.
func (r *Recorder) expired(ctx context.Context, from string) (changes []store.Change, err error) {
	err = r.Env.Store.Records(ctx, spaceMonths, "", func(key string, _ []byte) error {
		if month, _, _ := strings.Cut(key, "/"); month+"-01" < from {
			changes = append(changes, store.DeleteRecord{Space: spaceMonths, Key: key})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	all, err := r.Tenants(ctx)
	for _, t := range all {
		if t.Last < from {
			changes = append(changes, store.DeleteRecord{Space: spaceTenants, Key: t.ID})
		}
	}
	return changes, err
}
