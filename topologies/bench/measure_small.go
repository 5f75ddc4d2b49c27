package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/topologies/internal/refsite"

	"golang.org/x/sync/errgroup"
)

// Sizes of SMALL.
const (
	smallLimit    = 256 << 20
	smallSwitches = 25
	smallMinutes  = 20
	smallLogins   = 4 // at once
)

type smallResult struct {
	switches int
	lasts    time.Duration

	peak, resident       int64 // as charged, and with all mapped pages of the program
	needed, series, gaps float64
	load                 float64 // share of one CPU
	alerted              bool

	gradual, sudden overload
}

// smallProbe is a probe under a hard limit, and its HQ.
type smallProbe struct {
	chain
	limit *hardLimit
}

// measureSmall runs a probe in 256 MiB, and then gives it more switches than fit.
func measureSmall(ctx context.Context, o *options) (*smallResult, error) {
	r := &smallResult{switches: o.switchesOr(smallSwitches), lasts: smallMinutes * time.Minute}
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "minutes" {
			r.lasts = time.Duration(o.minutes * float64(time.Minute))
		}
	})
	if r.switches < 1 || r.lasts < time.Minute {
		return nil, errors.New("-switches and -minutes must be at least 1")
	}

	return r, inDirectory(func(dir string) error {
		program := filepath.Join(dir, "banyan")
		build := exec.CommandContext(ctx, "go", "build", "-o", program, "./cmd/banyan")
		build.Stderr = os.Stderr
		if err := build.Run(); err != nil {
			return fmt.Errorf("go build, from the root of the repository: %w", err)
		}

		err := withSmallProbe(ctx, program, func(p *smallProbe) error { return r.measure(ctx, p, cmp.Or(o.poll, switchesEvery)) })
		if err != nil {
			return err
		}
		return withSmallProbe(ctx, program, func(p *smallProbe) error { return r.sudden.measure(ctx, p, surplusSwitches) })
	})
}

func withSmallProbe(ctx context.Context, program string, work func(*smallProbe) error) error {
	return inDirectory(func(dir string) error {
		p := &smallProbe{}
		defer p.stop()
		for _, name := range []string{"probe", "hq"} {
			n, err := startProduct(ctx, dir, name, program)
			if err != nil {
				return err
			}
			p.nodes = append(p.nodes, n)
		}

		// There is no cgroup for the probe to find. It treats the setting in the same way.
		file := filepath.Join(p.edge().dir, "node.yaml")
		config, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, fmt.Appendf(config, "limits: {process_memory: %d}\n", smallLimit), 0o600); err != nil {
			return err
		}

		p.edge().stop()
		if err := p.startAgain(); err != nil {
			return err
		}
		if err := p.join(ctx); err != nil {
			return err
		}
		return work(p)
	})
}

// startAgain starts the probe after it has ended.
func (p *smallProbe) startAgain() error {
	if err := p.edge().launch(); err != nil {
		return err
	}
	p.limit = enforce(p.edge().process, smallLimit)
	return p.edge().awaitServing()
}

// alertAtHQ returns the message of the probe's active alert of a definition, or "" if HQ has none.
func (p *smallProbe) alertAtHQ(ctx context.Context, definition string) (string, error) {
	s, err := storeOf(p.centre())
	if err != nil {
		return "", err
	}
	defer s.client.CloseIdleConnections()

	request := &apiv1.ListAlertsRequest{Path: p.path + "/alerts/" + definition}
	list, err := apiv1connect.NewAlertServiceClient(s.client, s.url, bearerOf(s.token)).ListAlerts(ctx, request)
	for _, alert := range list.GetAlerts() {
		if alert.GetActive() {
			return alert.GetMessage(), nil
		}
	}
	return "", err
}

func (r *smallResult) measure(ctx context.Context, p *smallProbe, every time.Duration) error {
	site, err := refsite.Start(refsite.Config{Switches: r.switches})
	if err != nil {
		return err
	}
	defer site.Close()

	if err := p.edge().poll(ctx, site, every); err != nil {
		return err
	}
	err = r.runSteady(ctx, p, every)
	if p.limit.hasEnded() {
		return fmt.Errorf("the probe has not survived %d switches; it reached %.0f MiB", r.switches, mebibytes(p.limit.peak.Load()))
	}
	if err != nil {
		return err
	}
	return r.gradual.measure(ctx, p, switchesAtATime)
}

// runSteady lets the probe run, and then adds the load of a typical day besides polling.
func (r *smallResult) runSteady(ctx context.Context, p *smallProbe, every time.Duration) error {
	probe := p.edge()
	select {
	case <-p.limit.ended:
	case <-ctx.Done():
	case <-time.After(r.lasts):
	}
	used, err := cpu(probe.pid())
	if err != nil {
		return err
	}
	r.load = used.Seconds() / r.lasts.Seconds()

	if err := applyPeakLoad(ctx, probe); err != nil {
		return err
	}
	if err := p.centre().awaitPorts(ctx, r.switches, 3*every); err != nil {
		return err
	}

	for name, into := range map[string]*float64{"memory_needed_bytes": &r.needed, "history_series": &r.series, "history_gaps_total": &r.gaps} {
		if *into, err = metricOf(ctx, probe, "banyan_"+name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if _, r.resident, err = memory(probe.pid()); err != nil {
		return err
	}
	r.peak = p.limit.peak.Load()

	message, err := p.alertAtHQ(ctx, "node-memory-low")
	r.alerted = message != ""
	return err
}

// applyPeakLoad makes a node run a backup with history, a query over all ports and several logins
// concurrently.
func applyPeakLoad(ctx context.Context, n *node) error {
	s, err := storeOf(n)
	if err != nil {
		return err
	}
	defer s.client.CloseIdleConnections()

	all, ctx := errgroup.WithContext(ctx)
	for _, path := range []string{"/backup?history&events", "/prometheus/api/v1/query?query=sum(rate(in_bytes[5m]))"} {
		all.Go(func() error {
			_, err := fetch(ctx, s.client, s.url+path, http.Header{"Authorization": {"Bearer " + s.token}})
			return err
		})
	}
	for range smallLogins {
		all.Go(func() error {
			_, err := apiv1connect.NewSessionServiceClient(s.client, s.url).Login(ctx, &apiv1.LoginRequest{Name: n.user, Password: n.password})
			return err
		})
	}
	return all.Wait()
}

func (r *smallResult) report() {
	fmt.Printf("SMALL the benchmark kills the probe above %d MiB of anonymous memory, page tables, kernel stacks and %d MiB for its code; limits.process_memory tells it the limit\n",
		smallLimit>>20, residentCode>>20)
	fmt.Printf("SMALL %d switches for %s, then a backup, a query and %d logins: at most %.0f MiB (%.0f resident with pages that can be dropped), %.0f needed, %.0f %% of a CPU\n",
		r.switches, r.lasts, smallLogins, mebibytes(r.peak), mebibytes(r.resident), r.needed/(1<<20), 100*r.load)
	fmt.Printf("SMALL %.0f variables recorded, with %.0f gaps; all ports are current at HQ; memory alert: %t: %s\n", r.series, r.gaps, r.alerted,
		verdictOf(r.series >= float64(r.switches*switchVariables) && r.gaps == 0 && !r.alerted))
	r.gradual.report(fmt.Sprintf("%d more switches every %s", switchesAtATime, addSwitchesEvery))
	r.sudden.report(fmt.Sprintf("%d switches at once on a new probe", surplusSwitches))
}
