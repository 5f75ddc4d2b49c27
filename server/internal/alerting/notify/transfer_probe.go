package notify

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/transport"
)

const (
	// consultMargin is how much longer than the channel's timeout a leader waits for a voter.
	consultMargin = 10 * time.Second

	maxProbedChannels = 64
)

// probeRequest asks a voter to try a channel's receiver. It has the channel's settings, because a
// follower has no tree. They include the secrets, whose key every member holds anyway.
type probeRequest struct {
	Kind     string                 `json:"kind"`
	Settings map[string]model.Typed `json:"settings"`
}

type probeReply struct {
	Answered bool `json:"answered"`
}

// askVoter reports whether the receiver of a channel answers another member, but not this one. An error
// means that the member could not be asked.
func (t *transfers) askVoter(ctx context.Context, member, path string) (answered bool, err error) {
	c, found := t.cfg.Tree.Lookup(model.MustPath(path))
	if !found {
		return false, nil
	}
	get, err := t.settingsOf(ctx, &c)
	if err != nil {
		return false, err
	}

	request := marshal(newProbeRequest(c.Schema, get))
	consult := func(ctx context.Context, request []byte) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, get(settingTimeout).Duration()+consultMargin)
		defer cancel()
		return t.cfg.Consult(ctx, member, request)
	}
	return doesBetter(ctx, request, consult, t.own.Serve)
}

// probe tries a receiver from one member.
type probe func(ctx context.Context, request []byte) ([]byte, error)

// doesBetter reports whether a voter gets an answer that the leader does not. A server that answers both
// fails only on messages, and would do so for any leader.
func doesBetter(ctx context.Context, request []byte, voter, leader probe) (bool, error) {
	answered, err := voter.answered(ctx, request)
	if !answered {
		return false, err
	}
	answeredHere, err := leader.answered(ctx, request)
	return !answeredHere, err
}

func (p probe) answered(ctx context.Context, request []byte) (bool, error) {
	raw, err := p(ctx, request)
	if err != nil {
		return false, err
	}
	var reply probeReply
	err = json.Unmarshal(raw, &reply)
	return reply.Answered, err
}

func newProbeRequest(schema *model.Schema, get settings) probeRequest {
	request := probeRequest{Kind: schema.Kind, Settings: map[string]model.Typed{}}
	for _, setting := range schema.Settings {
		if value := get(setting.Name); !value.IsNone() {
			request.Settings[setting.Name] = model.Typed{Value: value}
		}
	}
	return request
}

// Prober tries receivers for the leader of a cluster, on a member that runs no node. It sends no
// message. The zero value is ready for use.
type Prober struct {
	mu sync.Mutex // guards channels
	// channels is keyed by request. A channel limits its XMPP logins that hang, so it is used again.
	channels map[string]*channel
}

// Serve is as failover.GroupConfig.Consulted. It takes at most the channel's timeout.
func (p *Prober) Serve(ctx context.Context, request []byte) ([]byte, error) {
	c, err := p.channelOf(request)
	if err != nil {
		return nil, err
	}

	ctx, cancel := c.attemptContext(ctx)
	defer cancel()
	_, refused := c.outcome(ctx, "", transport.Ping(ctx, c.sender))
	return marshal(probeReply{Answered: refused == nil || !refused.Unreached}), nil
}

func (p *Prober) channelOf(raw []byte) (*channel, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if known := p.channels[string(raw)]; known != nil {
		return known, nil
	}

	var request probeRequest
	if err := json.Unmarshal(raw, &request); err != nil {
		return nil, err
	}
	if !isChannel(request.Kind) {
		return nil, model.Errorf(model.KindUnsupported, "this member knows no channel of the kind %.40q", request.Kind)
	}
	c, err := newChannel(request.Kind, func(name string) model.Value { return request.Settings[name].Value })
	if err != nil {
		return nil, err
	}

	if p.channels == nil || len(p.channels) >= maxProbedChannels {
		p.channels = map[string]*channel{}
	}
	p.channels[string(raw)] = c
	return c, nil
}
