package devicehub

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"

	"golang.org/x/sync/errgroup"
)

// FunctionScan is the function of /devices that does for many addresses what propose does for one.
const FunctionScan = "scan"

// Limits of a scan. They are the same as those of a devices.Sweep.
const (
	scanConcurrency = 128 // addresses tried at once
	scanRate        = 250 // polls started per second
)

var scanFunction = model.Function{
	Name: FunctionScan, Right: model.RightConfigure,
	Description: "Tries many addresses as propose does, and returns the best way to monitor each machine. It counts as the one running discovery, and needs the rights to create devices.",
	Parameters: []model.Field{
		{Name: "addresses", Type: model.TypeString, Description: "Prefixes, ranges, hosts with an optional port, and URLs, separated by commas or white space. At most 4096 addresses in all."},
		{Name: "hints", Type: model.TypeTable, Optional: true, Secret: true, Description: "SNMP settings such as community, as a table with the columns name and value. Secrets in it are not recorded."},
		{Name: "timeout", Type: model.TypeDuration, Optional: true, Description: "Timeout for each attempt, 100ms to 30s. The default is 2s, and 5s for a URL."},
		{Name: "create", Type: model.TypeBool, Optional: true, Description: "Create a device for each machine that answers and is not monitored yet."},
		{Name: "under", Type: model.TypeString, Optional: true, Description: "Folder in which to create the devices. The default is /devices."},
	},
	Results: []model.Field{
		{Name: "ended", Type: model.TypeString, Description: "How the scan ended: complete, deadline or cancelled."},
		{Name: "done", Type: model.TypeInt64, Description: "Number of addresses tried."},
		{Name: "total", Type: model.TypeInt64, Description: "Number of addresses requested."},
		{Name: "found", Type: model.TypeTable, Description: "One row per machine, and per listed address that did not answer: the columns of propose, target (the address as given), outcome (new, monitored, created, failed or silent) and note."},
	},
}

// scanner tries the targets of one scan. Its hints can be secret, and must not appear in messages.
type scanner struct {
	searchOptions
	hub          *Hub
	by           access.Principal
	hints        map[string]string // for SNMP
	timeoutGiven bool              // the caller has set the timeout
}

// machine is a target that has been tried.
type machine struct {
	*target
	all  []*candidate
	best *candidate // nil if nothing has answered

	aliases []*machine // later targets that turned out to be the same machine
}

// scan implements FunctionScan.
func (k *folderController) scan(ctx context.Context, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	targets, err := parseTargets(devices.Argument(arguments, "addresses").Text())
	if err != nil {
		return nil, err
	}
	s, err := k.hub.newScanner(ctx, arguments, by)
	if err != nil {
		return nil, err
	}

	return k.track(ctx, len(targets), func(probeCtx context.Context, progress func(done, found int)) probeOutcome {
		machines, counts := s.tryAll(probeCtx, targets, progress)
		counts.results = func() []model.Argument { return []model.Argument{{Name: "found", Value: s.table(ctx, machines)}} }
		return counts
	})
}

// newScanner checks the arguments, and that the caller may create every kind that a scan finds.
// Otherwise an address would look unused because of a missing right.
func (h *Hub) newScanner(ctx context.Context, arguments []model.Argument, by access.Principal) (*scanner, error) {
	options, err := searchOptionsOf(arguments)
	if err != nil {
		return nil, err
	}
	hints, err := hintTexts(devices.Argument(arguments, "hints"), model.Value{})
	if err != nil {
		return nil, err
	}
	if _, given := hints["address"]; given {
		return nil, devices.BadSetting("hints", "give a port with each address, not as a hint")
	}

	s := &scanner{searchOptions: options, hub: h, by: by, hints: hints, timeoutGiven: !devices.Argument(arguments, "timeout").IsNone()}
	sample := parsedAddress{Endpoint: devices.Endpoint{Host: "localhost"}} // it is only validated
	for _, c := range s.candidates(sample) {
		_, err := h.authorizeTest(ctx, c.kind, s.withHints(c, c.trialSettings(sample)), by)
		if model.KindOf(err) == model.KindNotFound { // callers take that for a missing function
			return nil, model.Errorf(model.KindDenied, "a scan needs the right to create devices directly in /devices")
		}
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

// tryAll returns the targets that were completely tried before ctx ended, in their order.
func (s *scanner) tryAll(ctx context.Context, targets []*target, progress func(done, found int)) ([]*machine, probeOutcome) {
	pace := time.NewTicker(time.Second / scanRate)
	defer pace.Stop()
	var (
		mu       sync.Mutex // guards the next two
		counts   probeOutcome
		machines = make([]*machine, len(targets))
		tries    errgroup.Group
	)
	tries.SetLimit(scanConcurrency)
	for i, t := range targets {
		if ctx.Err() != nil {
			break
		}
		tries.Go(func() error {
			m := s.try(ctx, t, pace.C)
			if ctx.Err() != nil {
				return nil // a better way to monitor it may not have been tried
			}

			mu.Lock()
			defer mu.Unlock()
			machines[i] = m
			counts.done++
			if m.best != nil {
				counts.found++
			}
			progress(counts.done, counts.found)
			return nil
		})
	}
	_ = tries.Wait() // none fails
	return slices.DeleteFunc(machines, func(m *machine) bool { return m == nil }), counts
}

func (s *scanner) try(ctx context.Context, t *target, pace <-chan time.Time) *machine {
	all := s.candidates(t.parsedAddress)
	test := &printerTest{at: t.parsedAddress, strict: true}
	if !t.isHost() || len(s.hints) > 0 {
		test.agent = []*candidate{{kind: "snmp", address: t.Host}, {kind: "snmp", address: t.Host, version: "1"}}
	}

	pollCandidates(ctx, test, all, func(ctx context.Context, c *candidate) {
		select {
		case <-pace:
		case <-ctx.Done():
			c.err = ctx.Err()
			return
		}
		texts := c.trialSettings(t.parsedAddress)
		if s.timeoutGiven && c.kind != "ping" {
			texts[devices.SettingTimeout] = s.timeout.String()
		}
		if slices.Contains(all, c) {
			texts = s.withHints(c, texts)
		}
		_ = s.hub.inspect(ctx, c, texts, s.by) // the candidate has the error
	})

	m := &machine{target: t, all: all}
	if best := bestCandidates(t.parsedAddress, all); len(best) > 0 {
		m.best = best[0]
	}
	return m
}

// candidates returns the same candidates as for propose. A print port waits for the printer test
// even if the user has named it.
func (s *scanner) candidates(at parsedAddress) []*candidate {
	all := slices.DeleteFunc(at.candidates(nil), func(c *candidate) bool {
		otherVersion := c.version != "" && s.hints["version"] != ""
		return !s.hub.kinds.IsDevice(c.kind) || otherVersion
	})
	if isPrintPort(at.port()) {
		for _, c := range all {
			c.mayPrint = c.kind != "tcp"
		}
	}
	return all
}

func (s *scanner) withHints(c *candidate, texts map[string]string) map[string]string {
	if c.kind == "snmp" {
		maps.Copy(texts, s.hints)
	}
	return texts
}
