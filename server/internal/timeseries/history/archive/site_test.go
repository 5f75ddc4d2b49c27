package archive

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/plan"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// A port of the reference site has 48 variables, as the SNMP driver publishes them. If it is busy, 8
// counters move, and so do their rates and two utilizations, which have all the digits of a float.
const (
	portCounters, portRates = 8, 10
	portNumbers             = 18 // that do not change, or are not supported
	portTexts               = 3
	portStatics             = 9 // read every staticPolls polls
	staticPolls             = 10
	switchPorts             = 48
	siteSwitches            = 200
	siteBudget              = 50_000_000_000
)

func portSchema() *model.Schema {
	schema := &model.Schema{Kind: "port"}
	for _, part := range []struct {
		n int
		t model.Type
	}{
		{portCounters, model.TypeInt64}, {portRates, model.TypeFloat64}, {portNumbers, model.TypeInt64}, {portTexts, model.TypeString},
		{4, model.TypeInt64}, {portStatics - 4, model.TypeString},
	} {
		for range part.n {
			v := model.Variable{Name: fmt.Sprint("variable_", len(schema.Variables)), Type: part.t, Rate: part.t == model.TypeFloat64}
			schema.Variables = append(schema.Variables, v)
		}
	}
	return schema
}

// sitePort is a port whose traffic follows the time of day, with noise.
type sitePort struct {
	tree.Context
	speeds, octets [2]float64 // in and out; bytes a second on average, and in all
	counts         [portCounters]int64
	polled         time.Time
}

func (p *sitePort) poll(batch *tree.Batch, rng *rand.Rand, now time.Time, statics bool) {
	passed := min(now.Sub(p.polled).Seconds(), 86_400*30)
	for i, speed := range p.speeds {
		p.octets[i] += speed * passed * (1 - 0.5*math.Cos(float64(now.Unix())*2*math.Pi/86_400) + 0.2*(rng.Float64()-0.5))
	}
	var rates [portRates]float64
	for i := range p.counts {
		count := int64(p.octets[i%2] * [...]float64{1, 0.97 / 700, 0.02 / 700, 0.01 / 700}[i/2])
		rates[i], p.counts[i] = float64(count-p.counts[i])/passed, count
	}
	rates[8], rates[9], p.polled = rates[0]*8/1e9*100, rates[1]*8/1e9*100, now
	for i, v := range p.Schema.Variables {
		sample := model.Sample{Value: model.Int64(int64(i % 3 * 1500)), Source: model.TimeOf(now)}
		switch {
		case i < portCounters:
			sample.Value = model.Int64(p.counts[i])
		case i < portCounters+portRates:
			sample.Value = model.Float64(rates[i-portCounters])
		case i >= len(p.Schema.Variables)-portStatics && !statics:
			continue
		case v.Type == model.TypeString:
			sample.Value = model.String(p.Path.String()[9:])
		}
		batch.Add(p.Slots.First+tree.Slot(i), sample)
	}
}

// site is a running archive of switches, in virtual time.
type site struct {
	*Archive
	file string
	live *tree.Tree
	stop func() // ends the archive

	t     *testing.T
	rng   *rand.Rand
	ports []sitePort
	began time.Time
	every time.Duration
	polls int
}

// newSite makes the ports of a site. Its archive has yet to be started.
func newSite(t *testing.T, switches int, every time.Duration) *site {
	s := &site{t: t, rng: rand.New(rand.NewPCG(1, 2)), ports: make([]sitePort, switches*switchPorts), began: time.Now(), every: every}
	s.file = filepath.Join(t.TempDir(), "history.db")
	s.live = tree.New(tree.Config{FirstChange: 1})

	schema := portSchema()
	for i := range s.ports {
		path := model.MustPath(fmt.Sprintf("/devices/access-%03d/interfaces/Gi1-0-%d", i/switchPorts, i%switchPorts))
		s.live.Apply([]tree.Put{{ID: contextID(uint64(i + 1)), Path: path, Schema: schema}}, nil)
		if s.ports[i].Context, _ = s.live.Lookup(path); i%2 == 0 {
			s.ports[i].speeds = [2]float64{1e4 * math.Pow(1000, s.rng.Float64()), 1e4 * math.Pow(1000, s.rng.Float64())}
		}
	}
	return s
}

func siteSettings(budget int64, rule Rule) *Settings {
	return &Settings{MaxBytes: budget, MaxSeries: 1e6, MaxRate: 1e6, RuleOf: func(Key) *Rule { return &rule }, Reaches: func(model.Path) bool { return true }}
}

// start runs an archive on the site's files. With 0, it flushes as often as a node does.
func (s *site) start(flushEvery time.Duration, settings *Settings) {
	a := New(Config{File: s.file, Tree: s.live, Now: time.Now, Log: hclog.NewNullLogger(), Writable: func() error { return nil }, FlushEvery: flushEvery}, settings)
	a.DeclareRates(s.ports[0].Schema.Hash, s.ports[0].Schema.Variables)

	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = a.Run(ctx) })
	s.Archive = a
	s.stop = func() {
		cancel()
		running.Wait()
	}
	s.t.Cleanup(s.stop)
}

// pollFor polls the switches in turn. Each poll takes up to a fifth of a second longer.
func (s *site) pollFor(lasts time.Duration) {
	var batch tree.Batch
	switches := len(s.ports) / switchPorts
	for range lasts / s.every {
		for n := range switches {
			due := s.began.Add(time.Duration(s.polls*switches+n) * s.every / time.Duration(switches))
			time.Sleep(time.Until(due) + time.Duration(s.rng.Int64N(200e6)))
			batch.Reset()
			for i := range switchPorts {
				s.ports[n*switchPorts+i].poll(&batch, s.rng, time.Now(), s.polls%staticPolls == 0)
			}
			s.live.Publish(&batch)
		}
		s.polls++
	}

	synctest.Wait()
	if status := s.Status(); status.Gaps > 0 || status.WriteErr != nil || status.Series != len(s.ports)*len(s.ports[0].Schema.Variables) {
		s.t.Fatalf("not everything was recorded: %+v", status)
	}
}

// The first days have costs that do not recur. A block of rollups is then begun every three weeks.
const settlingDays, growthDays = 3, 21

// TestGrowthOfASite records BANYAN_SITE_SWITCHES switches for 24 days of virtual time, and
// calculates what half of a 100 GB disk holds of the reference site.
func TestGrowthOfASite(t *testing.T) {
	switches, _ := strconv.Atoi(os.Getenv("BANYAN_SITE_SWITCHES"))
	if switches <= 0 {
		t.Skip("make bench ONLY=P15 runs it")
	}
	synctest.Test(t, func(t *testing.T) {
		s := newSite(t, switches, time.Minute)
		s.start(0, siteSettings(siteBudget, Rule{Record: true}))
		var sizes [2][2]float64 // of samples and hourly rollups, before and after the days that count
		for day := range settlingDays + growthDays {
			s.pollFor(24 * time.Hour)
			time.Sleep(time.Second)
			if day == settlingDays-1 {
				sizes[0] = s.storedSizes(t)
			}
		}
		sizes[1] = s.storedSizes(t)

		scale := siteSwitches / float64(switches) / growthDays
		samples, hours := scale*(sizes[1][0]-sizes[0][0]), scale*(sizes[1][1]-sizes[0][1])
		reach := plan.Reach(targetOf(siteBudget), []plan.Load{{BytesPerDay: [plan.Levels]float64{samples, hours, hours / 24}}})
		fmt.Printf("growth: %.0f %.0f %.1f %.1f\n", samples, hours, reach[plan.Samples].Hours()/24, reach[plan.Hours].Hours()/24)
	})
}

// storedSizes returns the bytes of samples and of hourly rollups on disk.
func (a *Archive) storedSizes(t *testing.T) (sizes [2]float64) {
	// A row of the table takes about 60 bytes beside its data, with its indexes.
	const level = `SELECT (SELECT total(size) FROM segments WHERE level = ?1) + (SELECT total(length(data) + 60) FROM blocks WHERE level = ?1)`
	err := a.withReader(t.Context(), func(db *disk.DB) error {
		return errors.Join(db.SQL.QueryRowContext(t.Context(), level, 0).Scan(&sizes[0]), db.SQL.QueryRowContext(t.Context(), level, 1).Scan(&sizes[1]))
	})
	if err != nil {
		t.Fatal(err)
	}
	return sizes
}
