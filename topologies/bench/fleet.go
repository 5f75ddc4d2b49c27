package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"banyan/proto/apiv1"
	"banyan/topologies"
)

// fleet is a central node in one process, and lightweight probes linked to it in another.
type fleet struct {
	dir          string
	centre       *node
	probes       *process
	count        int // of probes
	contextsEach int // contexts of each

	profiled bool
}

// startFleet starts the centre and joins count probes, each with contextsEach contexts.
func startFleet(ctx context.Context, dir string, count, contextsEach int, profile string) (f *fleet, err error) {
	f = &fleet{dir: dir, count: count, contextsEach: contextsEach, profiled: profile != ""}
	if f.centre, err = startNode(ctx, dir, "centre", profile); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			f.stop()
		}
	}()
	for _, limit := range []string{"api_rate", "api_streams"} {
		if _, err := f.centre.trees.Set(ctx, &apiv1.SetRequest{Address: "/system:" + limit, Text: "0"}); err != nil {
			return nil, err
		}
	}
	var tokens []string
	for i := range count {
		name := topologies.ProbeName(i)
		invitation, err := f.centre.call(ctx, "/links", "invite", map[string]string{"name": name, "role": "consumer", "mount": "/probes/" + name})
		if err != nil {
			return nil, err
		}
		tokens = append(tokens, invitation["token"])
	}
	if f.probes, err = start("probes", "-dir", dir, "-contexts", fmt.Sprint(contextsEach), "-profile", profile); err != nil {
		return nil, err
	}
	line, err := json.Marshal(tokens)
	if err != nil {
		return nil, err
	}
	_, err = f.command(string(line))
	return f, err
}

// command sends a command to the probes, and returns their response.
func (f *fleet) command(line string) (response probesResponse, err error) {
	if err := f.probes.writeLine(line); err != nil {
		return response, err
	}
	return response, f.probes.readJSON(&response)
}

func (f *fleet) stop() {
	if f.probes != nil {
		f.probes.stop()
	}
	f.centre.stop()
}

// awaitGood waits until every mount is good on a session that began after since, and returns the time
// elapsed.
func (f *fleet) awaitGood(ctx context.Context, since time.Time, timeout time.Duration) (time.Duration, error) {
	for i := 0; i < f.count; {
		state, began, err := f.mount(ctx, i, since)
		switch {
		case err != nil:
			return 0, err
		case state == "good" && began:
			i++
			continue
		case time.Since(since) > timeout:
			return 0, fmt.Errorf("after %s the mount of %s is %q", timeout, topologies.ProbeName(i), state)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return time.Since(since), nil
}

// mount returns the state of a mount, and whether it began after a given time.
func (f *fleet) mount(ctx context.Context, number int, after time.Time) (state string, began bool, err error) {
	path := "/mounts/" + topologies.ProbeName(number)
	answer, err := f.centre.trees.Get(ctx, &apiv1.GetRequest{Address: path + ":state"})
	if err != nil {
		return "", false, err
	}
	since, err := f.centre.trees.Get(ctx, &apiv1.GetRequest{Address: path + ":since"})
	if err != nil {
		return "", false, err
	}
	at, _ := time.Parse(time.RFC3339Nano, since.GetValue().GetStringValue())
	return answer.GetValue().GetStringValue(), at.After(after), nil
}

// spotCheck checks a sample of the probes' contexts and values at the centre.
func (f *fleet) spotCheck(ctx context.Context) error {
	for i := range 200 {
		probe := i * 7919 % f.count
		context := f.contextsEach - 1 - i*7919%f.contextsEach
		address := fmt.Sprintf("/probes/%s%s:v%d", topologies.ProbeName(probe), topologies.ProbeContext(context), i%topologies.ProbeVariables)
		answer, err := f.centre.trees.Get(ctx, &apiv1.GetRequest{Address: address})
		if err != nil {
			return err
		}
		if r := answer; r.GetQuality() != "good" || r.GetValue().GetNumberValue() != float64(context) {
			return fmt.Errorf("%s is %v", address, r)
		}
	}
	return nil
}

// memory returns the current and peak resident memory of a process, in bytes.
func memory(pid int) (resident, peak int64, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, 0, err
	}
	for line := range strings.Lines(string(status)) {
		name, rest, _ := strings.Cut(line, ":")
		into := map[string]*int64{"VmRSS": &resident, "VmHWM": &peak}[name]
		if into == nil {
			continue
		}
		kib, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
		if err != nil {
			return 0, 0, err
		}
		*into = kib << 10
	}
	if resident == 0 || peak == 0 {
		return 0, 0, errors.New("the process does not say what it takes")
	}
	return resident, peak, nil
}

func mebibytes(bytes int64) float64 { return float64(bytes) / (1 << 20) }
