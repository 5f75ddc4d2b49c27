package broker

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"banyan/internal/command"
	"banyan/internal/text/charset"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/serving/broker/engine"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/structpb"
)

const requestTimeout = 30 * time.Second

// reply is the outcome of a set or a call.
type reply struct {
	Topic   string         `json:"topic"`
	OK      bool           `json:"ok"`
	Results map[string]any `json:"results,omitempty"`
	Command command.Report `json:"command,omitzero"`
	Kind    string         `json:"kind,omitempty"`
	Error   string         `json:"error,omitempty"`
}

// request carries out a message below banyan/ through the API, as the client's user. It is neither
// passed on nor retained.
func (c *client) request(ctx context.Context, m engine.Message) engine.Result {
	if _, err := c.decider(); err != nil {
		return engine.Result{Err: err}
	}
	ctx, cancel := context.WithTimeout(auth.WithCaller(ctx, c.caller), requestTimeout)
	defer cancel()
	section, rest, _ := strings.Cut(strings.TrimPrefix(m.Topic, reserved+"/"), "/")
	if log, isLog := logs[section]; isLog {
		return engine.Result{Err: c.record(ctx, log, rest, m.Payload)}
	}
	if section != sectionSet && section != sectionCall {
		return engine.Result{Err: model.Errorf(model.KindInvalid, "below banyan/, clients publish to set/PATH/NAME, call/PATH/FUNCTION, events/PATH and alert-log/PATH")}
	}
	outcome := reply{Topic: m.Topic}
	err := c.command(ctx, section, "/"+rest, m.Payload, &outcome)
	outcome.OK = err == nil
	if err != nil {
		outcome.Kind = model.KindOf(err).String()
		outcome.Error = err.Error()
	}
	encoded, _ := json.Marshal(outcome) // the results were decoded from JSON
	return engine.Result{Reply: encoded, Err: err}
}

func (c *client) command(ctx context.Context, section, target string, payload []byte, outcome *reply) error {
	if c.isHeld() {
		return auth.ErrHeld
	}
	if err := c.broker.Auth.Limits.Admit(&c.caller, c.caller.Address); err != nil {
		return err
	}
	at := strings.LastIndexByte(target, '/')
	path, name := target[:at], target[at+1:]
	if path == "" || name == "" {
		return model.Errorf(model.KindInvalid, "the topic must be banyan/%s/PATH/NAME", section)
	}
	if section == sectionSet {
		request, err := decodeSet(payload)
		if err != nil {
			return err
		}
		request.Address = path + ":" + name
		done, err := c.broker.API.Set(ctx, request)
		outcome.Command = command.ReportOf(done.GetCommand())
		return err
	}
	var arguments structpb.Struct
	if len(payload) > 0 && protojson.Unmarshal(payload, &arguments) != nil {
		return model.Errorf(model.KindInvalid, "the payload must be a JSON object of arguments, or empty")
	}
	answer, err := c.broker.API.Call(ctx, &apiv1.CallRequest{Path: path, Function: name, Arguments: arguments.GetFields()})
	outcome.Results = map[string]any{}
	outcome.Command = command.ReportOf(answer.GetCommand())
	for _, r := range answer.GetResults() {
		outcome.Results[r.GetName()] = r.GetValue().AsInterface()
	}
	return err
}

// decodeSet reads {"value": JSON}, or else the value as it is typed on the command line.
func decodeSet(payload []byte) (*apiv1.SetRequest, error) {
	payload = bytes.TrimRight(payload, "\r\n\x00")
	if len(payload) == 0 { // it would put a default back, and tools send it to clear a retained message
		return nil, model.Errorf(model.KindInvalid, `the payload is empty; send the value, or {"value": null} for a setting's default`)
	}
	var object structpb.Struct
	if protojson.Unmarshal(payload, &object) == nil && object.GetFields()["value"] != nil {
		return &apiv1.SetRequest{Value: object.GetFields()["value"]}, nil
	}
	return &apiv1.SetRequest{Text: string(payload)}, nil
}

// record stores JSON events, or a text as the message of one, and returns when they are on disk.
func (c *client) record(ctx context.Context, log model.Log, path string, payload []byte) error {
	text, decodable := charset.Decode(string(payload), charset.UTF8)
	text = strings.TrimSpace(strings.TrimRight(text, "\x00"))
	source := fmt.Sprintf("%.63s", c.id)
	if path != "" {
		path = "/" + path
	}
	if strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[") && json.Valid([]byte(text)) {
		return c.broker.API.RecordJSON(ctx, log, path, source, text)
	}

	var events []model.Event
	if text != "" {
		e := model.Event{Name: "log", Severity: model.SeverityInfo, Source: source, Message: text}
		if !decodable {
			e.Raw = payload
		}
		events = append(events, e)
	}
	return c.broker.API.Record(ctx, log, path, events)
}
