package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/topologies"

	"google.golang.org/protobuf/encoding/protojson"
)

// recoveryTimeout is the time allowed for recovery after all faults have ended.
const recoveryTimeout = 60 * time.Second

// checkRecovery waits for the network to converge without load, and checks its state against the oracle.
func (w *world) checkRecovery(ctx context.Context) {
	began := time.Now()
	problem := "nothing was looked at"
	for problem != "" && time.Since(began) < recoveryTimeout && ctx.Err() == nil {
		if problem = w.firstUnconverged(ctx); problem != "" {
			wait(ctx, 500*time.Millisecond)
		}
	}
	if ctx.Err() != nil {
		return
	}
	if problem != "" {
		w.oracle.fail("E7 everything comes back by itself within 60 s", "%s", problem)
	}
	w.checkWrites(ctx)
	w.checkCalls(ctx)
	w.checkViews(ctx)
	for _, m := range w.members {
		m.checkAudit(ctx)
		m.checkUsers(ctx)
	}
	w.progressf("calm after %s; %s", time.Since(began).Round(100*time.Millisecond), w.statusLine())
}

// firstUnconverged returns the first thing that has not converged, or "".
func (w *world) firstUnconverged(ctx context.Context) string {
	for _, l := range w.links {
		for m, path := range l.ends() {
			if state := m.textAt(ctx, path+":state"); state != "up" {
				return fmt.Sprintf("link %s is %s at %s: %s", l, state, m.name, m.textAt(ctx, path+":detail"))
			}
		}
	}
	for _, l := range w.links {
		if problem := w.mirrorDiffers(ctx, l); problem != "" {
			return problem
		}
	}
	for _, v := range w.views {
		if !w.isExported(v, setDevice) {
			continue
		}
		if r, err := w.members[v.viewer].get(ctx, v.prefix+setDevice+":seed"); err != nil || r.GetQuality() != "good" {
			return fmt.Sprintf("%s%s is %s %s at %s: %v", v.prefix, setDevice, r.GetQuality(), r.GetReason(), w.members[v.viewer].name, err)
		}
	}
	return ""
}

// isExported reports whether every export on the route includes the owner's path.
func (w *world) isExported(v view, path string) bool {
	_, exported := w.granted(v, path)
	return exported
}

func (w *world) granted(v view, path string) (minRight model.Right, exported bool) {
	minRight = model.RightAdminister
	for _, index := range v.route {
		l := w.links[index]
		l.mu.Lock()
		paths, text := l.paths, l.right
		l.mu.Unlock()
		right, err := model.ParseRight(text)
		if err != nil || !selects(paths, path) {
			return 0, false
		}
		minRight, path = min(minRight, right), "/from/"+l.provider.name+path
	}
	return minRight, true
}

// selects reports whether one of the patterns of an export selects a path.
func selects(patterns, path string) bool {
	parsed, err := model.ParsePath(path)
	return err == nil && slices.ContainsFunc(strings.Split(patterns, ","), func(text string) bool {
		pattern, err := model.ParsePattern(text)
		return err == nil && pattern.Matches(parsed)
	})
}

// mirrorDiffers compares a consumer's mirror with what its provider exports.
func (w *world) mirrorDiffers(ctx context.Context, l *link) string {
	own, err := l.provider.export(ctx, "/")
	if err != nil {
		return fmt.Sprintf("%s does not tell what it has: %s", l.provider.name, err)
	}
	mount := "/from/" + l.provider.name
	mirrored, err := l.consumer.export(ctx, mount)
	if err != nil {
		if kind, fromNode := kindOf(err); !fromNode || kind != model.KindNotFound {
			return fmt.Sprintf("%s does not tell what it has: %s", l.consumer.name, err)
		}
	}
	l.mu.Lock()
	paths := l.paths
	l.mu.Unlock()
	wanted := 0
	for path, text := range own {
		if !selects(paths, path) {
			if _, exists := mirrored[path]; exists {
				return fmt.Sprintf("link %s: %s has %s, which the export (%s) does not show", l, l.consumer.name, path, paths)
			}
			continue
		}
		wanted++
		if mirrored[path] != text {
			return fmt.Sprintf("link %s: of %s %s has %q and %s has %q", l, path, l.consumer.name, mirrored[path], l.provider.name, text)
		}
	}
	if len(mirrored) != wanted {
		for path := range mirrored {
			if _, exists := own[path]; !exists {
				return fmt.Sprintf("link %s: %s has %s, which %s has not", l, l.consumer.name, path, l.provider.name)
			}
		}
	}
	return ""
}

// export returns the contexts at and below a path as text, by relative path.
func (m *member) export(ctx context.Context, path string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c, err := m.adminClient(ctx)
	if err != nil {
		return nil, err
	}
	stream, err := c.Tree.Export(ctx, &apiv1.ExportRequest{Path: path})
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }()
	found, kinds := map[string]string{}, map[uint32]string{}
	for stream.Receive() {
		for _, k := range stream.Msg().GetKinds() {
			kinds[k.GetKey()] = k.GetName()
		}
		for _, c := range stream.Msg().GetContexts() {
			text := c.GetLabel() + " " + kinds[c.GetKind()] + " " + c.GetRevision()
			for _, name := range slices.Sorted(maps.Keys(c.GetSettings())) {
				value, err := protojson.Marshal(c.GetSettings()[name])
				if err != nil {
					return nil, err
				}
				text += " " + name + "=" + string(value)
			}
			found["/"+strings.TrimPrefix(strings.TrimPrefix(c.GetPath(), strings.TrimSuffix(path, "/")), "/")] = text
		}
	}
	return found, stream.Err()
}

// checkWrites checks that the owners have the confirmed writes.
func (w *world) checkWrites(ctx context.Context) {
	for i, m := range w.members {
		text := m.textAt(ctx, setDevice+":seed")
		got, err := strconv.ParseInt(text, 10, 64)
		writes := w.oracle.written[i]
		if err == nil && writes.last() == 0 && got == 1 {
			continue // a simulator's initial value
		}
		if err != nil || !writes.possible(got) {
			w.oracle.fail("D1 what was confirmed is at its owner", "%s has %s, confirmed last was %d", m.name, text, writes.last())
		}
	}
}

// checkCalls compares the reported outcomes of calls with how often they ran.
func (w *world) checkCalls(ctx context.Context) {
	counted := make([]map[string]int, len(w.members))
	for i, m := range w.members {
		counted[i] = map[string]int{}
		raw, err := os.ReadFile(filepath.Join(w.network.Dir(), "nodes", m.name, "counted"))
		if err != nil && !os.IsNotExist(err) {
			w.progressf("%s: %s", m.name, err)
		}
		for word := range strings.FieldsSeq(string(raw)) {
			counted[i][word]++
		}
	}
	w.oracle.mu.Lock()
	calls := w.oracle.calls
	w.oracle.calls = nil
	w.oracle.mu.Unlock()
	for _, call := range calls {
		if !call.until.IsZero() && time.Now().Before(call.until.Add(10*time.Second)) {
			w.oracle.mu.Lock()
			w.oracle.calls = append(w.oracle.calls, call) // check it after the next fault period
			w.oracle.mu.Unlock()
			continue
		}
		w.checkCall(ctx, call, counted[call.owner.index][call.word])
	}
}

func (w *world) checkCall(ctx context.Context, call *trackedCall, times int) {
	reported := [...]string{unknown: "unknown", done: "done", refused: "refused", queued: "kept"}[call.answer]
	if call.answer == queued {
		reported = call.from.requestState(ctx, call.id)
		owner := call.owner.requestState(ctx, call.id)
		contradicts := func(one, other string) bool { return one == "failed" && other == "done" }
		if contradicts(reported, owner) || contradicts(owner, reported) {
			w.oracle.fail("a request has one fate", "%s says that %s is %s, its owner %s that it is %s", call.from.name, call.id, reported, call.owner.name, owner)
		}
	}
	w.oracle.mu.Lock()
	w.oracle.callOutcomes[reported]++
	w.oracle.mu.Unlock()
	reportedNotDone := reported == "refused" || reported == "failed" || reported == "expired"
	switch {
	case times > 1:
		w.oracle.fail("nothing is done twice", "call %s at %s was done %d times; it was said to be %s", call.word, call.owner.name, times, reported)
	case reported == "done" && times != 1, reportedNotDone && times != 0:
		w.oracle.fail("what is said of a request is true", "call %s (request %s) made at %s at %s was said to be %s, and %s has done it %d times: %v", call.word, call.id, call.from.name,
			call.started.UTC().Format(time.RFC3339Nano), reported, call.owner.name, times, call.err)
	case reported == "pending" || reported == "sent" || reported == "started":
		w.oracle.fail("a request ends in time", "request %s, made at %s for %s, is %s %s after it had to end", call.id, call.from.name, call.owner.name, reported, time.Since(call.until).Round(time.Second))
	case strings.HasPrefix(reported, "error"):
		w.oracle.fail("a request's fate is kept", "request %s, made at %s: %s", call.id, call.from.name, reported)
	}
}

// requestState returns a request's state as the node reports it, or an error text.
func (m *member) requestState(ctx context.Context, id string) string {
	answer, err := ask(ctx, m, func(c *topologies.Client) func(context.Context, *apiv1.RequestsRequest) (*apiv1.RequestsResponse, error) {
		return c.Tree.Requests
	}, &apiv1.RequestsRequest{Id: id})
	if err != nil {
		return "error: " + err.Error()
	}
	if len(answer.GetRequests()) == 0 {
		return "error: it knows nothing of it"
	}
	return answer.GetRequests()[0].GetFate()
}

// checkViews writes a setting through every view that allows it.
func (w *world) checkViews(ctx context.Context) {
	for _, v := range w.views {
		right, exported := w.granted(v, setDevice)
		if !exported || right < model.RightConfigure {
			continue
		}
		writes := w.oracle.written[v.owner]
		value := writes.next()
		err := w.members[v.viewer].set(ctx, v.prefix+setDevice+":seed", strconv.FormatInt(value, 10))
		writes.record(value, verdictOf(err))
		if err != nil && ctx.Err() == nil {
			w.oracle.fail("what is granted works", "set %s%s at %s: %s", v.prefix, setDevice, w.members[v.viewer].name, err)
		}
	}
}

// checkAudit verifies the node's audit log against the last head recorded here.
func (m *member) checkAudit(ctx context.Context) {
	m.mu.Lock()
	texts := map[string]string{}
	if len(m.heads) > 0 {
		texts["head"] = m.heads[len(m.heads)-1]
	}
	m.mu.Unlock()
	answer, err := m.request(ctx, &apiv1.CallRequest{Path: "/system", Function: "verify_audit", Texts: texts})
	if err != nil {
		m.world.progressf("%s does not walk its audit log: %s", m.name, err)
		return
	}
	whole := false
	for _, r := range answer.GetResults() {
		switch r.GetName() {
		case "whole":
			whole = r.GetValue().GetBoolValue()
		case "head":
			m.mu.Lock()
			m.heads = append(m.heads, r.GetValue().GetStringValue())
			m.mu.Unlock()
		}
	}
	if !whole {
		m.world.oracle.fail("U5 the audit log holds", "%s, from %q: %s", m.name, texts["head"], answer)
	}
}

func (m *member) checkUsers(ctx context.Context) {
	m.mu.Lock()
	users := maps.Clone(m.users)
	m.mu.Unlock()
	for path, wanted := range users {
		_, err := m.get(ctx, path+":enabled")
		if kind, fromNode := kindOf(err); err != nil && (!fromNode || kind != model.KindNotFound) {
			continue
		}
		if (err == nil) != wanted {
			m.world.oracle.fail("D1 what was confirmed is at its owner", "%s at %s: it is there: %v, it was confirmed to be: %v", path, m.name, err == nil, wanted)
		}
	}
}
