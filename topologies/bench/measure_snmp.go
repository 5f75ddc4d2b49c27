package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"

	"golang.org/x/sync/errgroup"
)

// Target and sizes of P14.
const (
	wantedSNMPShare = 0.5 // of snmp_exporter's CPU time per value
	polledSwitches  = 40
	switchesEvery   = 10 * time.Second // the default poll_interval
)

// pollStats is a poller's work, as the agents and the kernel count it.
type pollStats struct {
	cpu           time.Duration
	values, polls float64
}

func (p pollStats) perValue() float64 { return float64(p.cpu.Microseconds()) / p.values }
func (p pollStats) perPoll() float64  { return float64(p.cpu.Milliseconds()) / p.polls }

// poller is a process that polls the switches of its own site.
type poller struct {
	name     string
	pid      int
	switches []*refsite.Device
	polls    func() (float64, error)
}

func (p poller) total() (sum pollStats, err error) {
	for _, d := range p.switches {
		_, values := d.Served()
		sum.values += float64(values)
	}
	if sum.cpu, err = cpu(p.pid); err == nil {
		sum.polls, err = p.polls()
	}
	return sum, err
}

// measure waits for the first polls, which detect profiles and create contexts, and then counts.
func (p poller) measure(ctx context.Context, duration time.Duration) (pollStats, error) {
	after := func(wait time.Duration) (pollStats, error) {
		select {
		case <-ctx.Done():
			return pollStats{}, ctx.Err()
		case <-time.After(wait):
			return p.total()
		}
	}
	var first pollStats
	for tries := 0; first.polls < 2.5*polledSwitches; tries++ {
		var err error
		if first, err = after(switchesEvery); err != nil || tries == 20 {
			return first, cmp.Or(err, fmt.Errorf("%s has made only %.0f polls", p.name, first.polls))
		}
	}
	last, err := after(duration)
	if err != nil {
		return last, err
	}
	done := pollStats{last.cpu - first.cpu, last.values - first.values, last.polls - first.polls}
	if due := polledSwitches * float64(duration/switchesEvery); done.polls < due/2 {
		return done, fmt.Errorf("%s made only %.0f of %.0f polls; is the machine busy?", p.name, done.polls, due)
	}
	return done, nil
}

type snmpResult struct {
	ours, exporter pollStats
	recorded       float64 // variables with history
}

// measureSNMP runs a node and snmp_exporter at the same time, so that both meet the same load.
func measureSNMP(ctx context.Context, o *options) (*snmpResult, error) {
	r, duration := &snmpResult{}, max(40*o.lasts, 2*switchesEvery)
	return r, inDirectory(func(dir string) error {
		both, ctx := errgroup.WithContext(ctx)
		both.Go(func() error {
			return withSwitches(func(switches []*refsite.Device) error { return r.measureNode(ctx, dir, o.profile, switches, duration) })
		})
		both.Go(func() error {
			return withSwitches(func(switches []*refsite.Device) error { return r.measureExporter(ctx, dir, switches, duration) })
		})
		return both.Wait()
	})
}

func withSwitches(do func([]*refsite.Device) error) error {
	site, err := refsite.Start(refsite.Config{Switches: polledSwitches})
	if err != nil {
		return err
	}
	defer site.Close()
	return do(site.Devices()[:polledSwitches])
}

func (r *snmpResult) measureNode(ctx context.Context, dir, profile string, switches []*refsite.Device, duration time.Duration) error {
	n, err := startNode(ctx, dir, "poller", profile)
	if err != nil {
		return err
	}
	defer n.stop()
	edits := []*apiv1.Edit{createEdit("/history/storage", "history-storage", map[string]string{"max_series": "200000"})}
	for _, d := range switches {
		edits = append(edits, createEdit("/devices/"+d.Name, "snmp", map[string]string{"address": d.Address(), "poll_interval": switchesEvery.String()}))
	}
	if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: edits}); err != nil {
		return err
	}
	polls := func() (sum float64, err error) {
		for _, d := range switches {
			reading, err := n.trees.Get(ctx, &apiv1.GetRequest{Address: "/devices/" + d.Name + ":polls"})
			var count float64
			if err == nil {
				_, err = fmt.Sscan(reading.GetValue().GetStringValue(), &count)
			}
			if err != nil {
				return 0, fmt.Errorf("the polls of %s: %w", d.Name, err)
			}
			sum += count
		}
		return sum, nil
	}
	if r.ours, err = (poller{"the node", n.pid(), switches, polls}).measure(ctx, duration); err != nil {
		return err
	}
	r.recorded, err = recordedSeries(ctx, n)
	return err
}

// recordedSeries returns how many variables a node records.
func recordedSeries(ctx context.Context, n *node) (float64, error) {
	return metricOf(ctx, n, "banyan_history_series")
}

// metricOf returns one of a node's own metrics. The name includes any labels.
func metricOf(ctx context.Context, n *node, name string) (number float64, err error) {
	s, err := storeOf(n)
	if err != nil {
		return 0, err
	}
	defer s.client.CloseIdleConnections()

	text, err := fetch(ctx, s.client, s.url+"/metrics", http.Header{"Authorization": {"Bearer " + s.token}})
	if err == nil {
		_, value, _ := strings.Cut(text, "\n"+name+" ")
		_, err = fmt.Sscan(value, &number)
	}
	return number, err
}

func fetch(ctx context.Context, client *http.Client, url string, header http.Header) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", err
	}
	request.Header = header
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %.200s", url, response.Status, text)
	}
	return string(text), err
}

func (r *snmpResult) measureExporter(ctx context.Context, dir string, switches []*refsite.Device, duration time.Duration) error {
	p, address, err := startConfigured(dir, "prometheus-snmp-exporter", interfacesModule("ifAlias", "ifDescr", "ifName"))
	if err != nil {
		return err
	}
	defer p.stop()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	work, ctx := errgroup.WithContext(ctx)
	var scrapes atomic.Int64
	work.Go(func() (err error) {
		defer stop()
		r.exporter, err = poller{"snmp_exporter", p.pid(), switches, func() (float64, error) { return float64(scrapes.Load()), nil }}.measure(ctx, duration)
		return err
	})
	work.Go(func() error {
		ticker := time.NewTicker(switchesEvery / polledSwitches)
		defer ticker.Stop()
		for i := 0; ctx.Err() == nil; i++ {
			<-ticker.C
			work.Go(func() error {
				defer scrapes.Add(1)
				if err := scrapeSwitch(ctx, address, switches[i%len(switches)]); ctx.Err() == nil {
					return err
				}
				return nil
			})
		}
		return nil
	})
	return work.Wait()
}

// scrapeSwitch scrapes as Prometheus does: over a persistent connection, with compression.
func scrapeSwitch(ctx context.Context, exporter string, d *refsite.Device) error {
	text, err := fetch(ctx, http.DefaultClient, "http://"+exporter+"/snmp?module=if_mib&target="+d.Address(), http.Header{})
	if err == nil && strings.Count(text, "\nifXEntry6{") != 48 {
		err = fmt.Errorf("snmp_exporter does not show 48 ports: %.200s", text)
	}
	return err
}

// interfacesModule has the shape of snmp_exporter's module if_mib, which Debian cannot ship: the
// numbers of ifTable and ifXTable, each labelled with the port's index and with these of its names.
func interfacesModule(names ...string) string {
	const ifEntry, ifXEntry = "1.3.6.1.2.1.2.2.1", "1.3.6.1.2.1.31.1.1.1"
	oids := map[string]string{"ifAlias": ifXEntry + ".18", "ifDescr": ifEntry + ".2", "ifName": ifXEntry + ".1"}
	var lookups []string
	for _, name := range names {
		lookups = append(lookups, fmt.Sprintf("{labels: [ifIndex], labelname: %s, oid: %s, type: DisplayString}", name, oids[name]))
	}
	labels := fmt.Sprintf("indexes: [{labelname: ifIndex, type: gauge}], lookups: [%s]", strings.Join(lookups, ", "))
	module := "if_mib:\n  walk: [1.3.6.1.2.1.2, 1.3.6.1.2.1.31.1.1]\n  get: [1.3.6.1.2.1.1.3.0]\n  metrics:\n  - {name: sysUpTime, oid: 1.3.6.1.2.1.1.3, type: gauge}\n"
	for _, group := range []struct {
		name, entry, kind string
		columns           []int
	}{
		{"ifEntry", ifEntry, "gauge", []int{1, 3, 4, 5, 7, 8, 9}},
		{"ifEntry", ifEntry, "PhysAddress48", []int{6}},
		{"ifEntry", ifEntry, "counter", []int{10, 11, 13, 14, 15, 16, 17, 19, 20}},
		{"ifXEntry", ifXEntry, "counter", []int{2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13}},
		{"ifXEntry", ifXEntry, "gauge", []int{14, 15, 16, 17, 19}},
	} {
		for _, column := range group.columns {
			module += fmt.Sprintf("  - {name: %s%d, oid: %s.%[2]d, type: %[4]s, %[5]s}\n", group.name, column, group.entry, group.kind, labels)
		}
	}
	return module
}

func (r *snmpResult) report() {
	share := r.ours.perValue() / r.exporter.perValue()
	fmt.Printf("P14 %d switches every %s, CPU time per value read, with rates, checks and the history of %.0f variables: %.1f us, snmp_exporter %.1f us, %.2f times (target: at most %.1f): %s\n",
		polledSwitches, switchesEvery, r.recorded, r.ours.perValue(), r.exporter.perValue(), share, wantedSNMPShare, verdictOf(share <= wantedSNMPShare))
	fmt.Printf("P14 a poll of a switch: %.1f ms for %.0f values (mean of %.0f), snmp_exporter %.1f ms for %.0f (of %.0f), %.2f times\n",
		r.ours.perPoll(), r.ours.values/r.ours.polls, r.ours.polls, r.exporter.perPoll(), r.exporter.values/r.exporter.polls, r.exporter.polls,
		r.ours.perPoll()/r.exporter.perPoll())
}
