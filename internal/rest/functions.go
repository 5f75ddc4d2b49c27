package rest

import (
	"context"
	"encoding/json"
	"net/http"

	"banyan/internal/text/validtext"
	"banyan/proto/apiv1"
)

// Arguments is the request body of a function call.
type Arguments struct {
	_         struct{}          `additionalProperties:"false"`
	Arguments map[string]Value  `json:"arguments,omitempty" example:"{\"name\":\"backup\",\"lifetime\":\"24h0m0s\"}" doc:"By name, each in the JSON form of its type."`
	Texts     map[string]string `json:"texts,omitempty" doc:"Arguments by name as text, as on the command line. An alternative to arguments."`
}

// UnmarshalJSON refuses arguments that decoding would alter.
func (a *Arguments) UnmarshalJSON(raw []byte) error {
	if err := validtext.JSON(string(raw)); err != nil {
		return err
	}
	type plain Arguments
	return json.Unmarshal(raw, (*plain)(a))
}

type callRequest struct {
	AddressParameter
	Once
	Keep
	Confirmation
	Body *Arguments
}

// Results is the response to a function call.
type Results struct {
	Results []Result `json:"results" nullable:"false" doc:"In the order in which they are declared."`
	Via     []string `json:"via,omitempty" nullable:"false" doc:"The nodes that the request went through, the owner last."`
	// Request is nil unless the request was queued.
	Request *KeptRequest   `json:"request,omitempty" doc:"With until: the state of the queued request."`
	Command *CommandReport `json:"command,omitempty" doc:"Of a command to equipment: whether the device has followed it."`
}

// Result is one result of a function.
type Result struct {
	Name  string   `json:"name" example:"expires" doc:"The name of the result."`
	Type  TypeName `json:"type" example:"time" doc:"The type of its value."`
	Value Value    `json:"value" doc:"In the JSON form of its type."`
	Unit  string   `json:"unit,omitempty" doc:"The unit of its value."`
}

type resultsAnswer struct {
	Status   int
	Location string `header:"Location" doc:"With status 202: the URL of the pending request."`
	Body     Results
}

// addFunctions registers the operation that calls functions.
func (h *Handler) addFunctions() {
	register(h, operation{
		id: "callFunction", tag: "functions", method: http.MethodPost, path: "/functions/{address}", summary: "Call a function",
		description: "The function runs on the node that owns the context, and requires its declared right. getContext lists a context's functions and their parameters. The response comes when the function has finished.",
		problems:    changeProblems(tooLarge, wrongType),
	}, h.call)
}

func (h *Handler) call(ctx context.Context, in *callRequest) (*resultsAnswer, error) {
	path, name, err := in.split("call")
	if err != nil {
		return nil, err
	}
	request := &apiv1.CallRequest{Path: path, Function: name, Id: in.id(), Until: in.Until, Async: in.async(), Confirm: in.Confirm}
	if in.Body != nil {
		request.Arguments = protoValues(in.Body.Arguments)
		request.Texts = in.Body.Texts
	}
	done, err := h.cfg.Core.Call(ctx, request)
	if err != nil {
		return nil, err
	}
	queued := queuedRequestOf(done.GetRequest())
	out := Results{Results: []Result{}, Via: done.GetVia(), Request: queued, Command: commandOf(done.GetCommand())}
	for _, r := range done.GetResults() {
		out.Results = append(out.Results, Result{Name: r.GetName(), Type: TypeName(r.GetType()), Value: Value{r.GetValue()}, Unit: r.GetUnit()})
	}
	status, location := statusAndLocation(queued, http.StatusOK)
	return &resultsAnswer{status, location, out}, nil
}
