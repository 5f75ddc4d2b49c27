package trials

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/topologies"

	"github.com/hashicorp/go-hclog"
)

// The limits on a centre's resources, and on the time, when all its probes reconnect at once.
const (
	probesBack      = 120 * time.Second // a thousand
	probesBackLeast = 20 * time.Second
	peakAlone       = 90 << 20
	peakForEach     = 400 << 10
	dialsForEach    = 3 // on average: a probe that the connection limiter turns away dials again
	probeContexts   = 10
)

// probed is a centre with light probes.
type probed struct {
	*trial
	probes  *topologies.Probes
	count   int
	dialled uint64 // connections, before what is waited for began
}

func startProbed(t *testing.T, count int) *probed {
	t.Helper()
	p := &probed{trial: start(t, "network: probed\nnodes:\n  hq: {}\n", nil), count: count}
	if _, err := p.at("hq").Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/system:api_rate", Text: "0"}); err != nil {
		t.Fatal(err)
	}
	var tokens []string
	for i := range count {
		name := topologies.ProbeName(i)
		answer, err := p.at("hq").Tree.Call(t.Context(), &apiv1.CallRequest{
			Path: "/links", Function: "invite", Texts: map[string]string{"name": name, "role": "consumer", "mount": "/probes/" + name},
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range answer.GetResults() {
			if r.GetName() == "token" {
				tokens = append(tokens, r.GetValue().GetStringValue())
			}
		}
	}
	var err error
	if p.probes, err = topologies.JoinProbes(t.Context(), topologies.ProbesConfig{
		Dir: t.TempDir(), Tokens: tokens, Contexts: probeContexts, Logger: hclog.NewNullLogger(),
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.probes.Close)
	p.back(time.Time{}, "all have joined")
	return p
}

// back waits until all probes are linked on connections newer than a moment and all their values are
// good at the centre. It checks how long that took and how often they dialled.
func (p *probed) back(since time.Time, what string) {
	p.Helper()
	most := max(probesBackLeast, probesBack*time.Duration(p.count)/1000)
	began := since
	if began.IsZero() {
		began = time.Now()
	}
	p.until(what, most, func() bool { return p.probes.Up(since) == p.count })
	for i := range p.count {
		address := fmt.Sprintf("/probes/%s%s:v3", topologies.ProbeName(i), topologies.ProbeContext(i%probeContexts))
		p.until(what+", and "+address+" is good", max(most-time.Since(began), time.Second), func() bool {
			r := p.get("hq", address)
			return quality(r) == "good" && r.GetValue().GetNumberValue() == float64(i%probeContexts)
		})
	}
	took := time.Since(began)
	dialled := p.probes.Dialled() - p.dialled
	p.dialled += dialled
	p.Logf("%s: %d probes after %s, with %d connections", what, p.count, took.Round(time.Millisecond), dialled)
	if took > most {
		p.Errorf("%s after %s, at most %s is promised", what, took, most)
	}
	if dialled > uint64(dialsForEach*p.count) {
		p.Errorf("%s: %d connections were made by %d probes", what, dialled, p.count)
	}
}

var anonymousLine = regexp.MustCompile(`RssAnon:\s+(\d+) kB`)

// watchMemory samples the centre's anonymous resident memory, and returns a function that stops and
// gives the highest sample. The kernel's own peak, VmHWM, includes pages of the program file, whose
// number depends on the program's size and on the page cache. Go and SQLite hold freed memory for
// far longer than the interval between samples.
func (p *probed) watchMemory() (peak func() int64) {
	file := fmt.Sprintf("/proc/%d/status", p.pid("hq"))
	ctx, stop := context.WithCancel(p.Context())
	highest := make(chan int64, 1)
	go func() {
		var kib int64
		for ; ctx.Err() == nil; <-time.After(5 * time.Millisecond) {
			status, _ := os.ReadFile(file) // the caller fails if there is no sample at all
			if found := anonymousLine.FindSubmatch(status); found != nil {
				now, _ := strconv.ParseInt(string(found[1]), 10, 64)
				kib = max(kib, now)
			}
		}
		highest <- kib << 10
	}()
	return func() int64 {
		stop()
		return <-highest
	}
}

// All probes reconnect in time, with good values, after the centre is killed and restarted, and after
// all their connections break at once. The centre's memory is bounded by their number, and the rush
// locks no probe out for long.
func TestProbesComeBack(t *testing.T) {
	needs.Time(t)
	p := startProbed(t, times(30, 1000))
	p.kill(p.pid("hq"))
	began := time.Now()
	p.restart("hq")
	highest := p.watchMemory()
	p.back(began, "all are back after the centre was killed")
	broken := time.Now()
	p.probes.Cut()
	p.back(broken, "all are back after all connections broke")
	peak, most := highest(), int64(peakAlone+p.count*peakForEach)
	t.Logf("the centre took %d MiB at most", peak>>20)
	if peak == 0 || peak > most {
		t.Errorf("the centre took %d MiB, at most %d are promised", peak>>20, most>>20)
	}
}
