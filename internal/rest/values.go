package rest

import (
	"context"
	"net/http"

	"banyan/model"
	"banyan/proto/apiv1"
)

// AddressParameter is the URL parameter that names a setting, variable or function.
type AddressParameter struct {
	Address string `path:"address" maxLength:"1281" example:"/devices/local:cpu_percent" doc:"PATH:NAME, like /devices/local:cpu_percent: a context's path, and the name of one of its entries. The leading slash is optional, and slashes and the colon may be sent as they are or as %2F and %3A."`
}

func (p *AddressParameter) address() string { return rooted(p.Address) }

// split splits the address into path and name. The name is required.
func (p *AddressParameter) split(op string) (path, name string, err error) {
	at, err := model.ParseAddress(p.address())
	if err != nil {
		return "", "", err
	}
	if at.Name == "" {
		return "", "", &model.Error{Kind: model.KindInvalid, Op: op, Path: at.Path, Detail: "the address names no setting, variable or function", Remedy: "write PATH:NAME"}
	}
	return at.Path.String(), at.Name, nil
}

type readingAnswer struct {
	ETag string `header:"ETag" example:"\"7-0123456789abcdef@42\"" doc:"For a setting, the revision of its context. Absent for a variable."`
	Body Reading
}

// NewValue is the new value of a setting or variable.
type NewValue struct {
	_     struct{} `additionalProperties:"false"`
	Value *Value   `json:"value,omitempty" doc:"In the JSON form of its type; null puts the default of a setting back."`
	Text  *string  `json:"text,omitempty" example:"2s" doc:"The value as text, as on the command line. An alternative to value."`
}

type setRequest struct {
	AddressParameter
	Precondition
	Once
	Keep
	Confirmation
	Body NewValue
}

// addValues adds the operations on single settings and variables.
func (h *Handler) addValues() {
	register(h, operation{
		id: "getValue", tag: "values", method: http.MethodGet, path: "/values/{address}", summary: "Read a setting or a variable",
		description: "Returns the current value with its type, unit, quality and timestamps.",
		problems:    []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *AddressParameter) (*readingAnswer, error) {
		reading, err := h.cfg.Core.Get(ctx, &apiv1.GetRequest{Address: in.address()})
		if err != nil {
			return nil, err
		}
		return &readingAnswer{ETag: etag(reading.GetRevision()), Body: readingOf(reading)}, nil
	})
	register(h, operation{
		id: "setValue", tag: "values", method: http.MethodPut, path: "/values/{address}", summary: "Set a setting or a writable variable",
		description: "Runs on the owner, and requires the declared right. A setting is committed, and the response has the new revision; If-Match makes that conditional on the current revision. A variable's value is written to the device, and command in the response says whether the device shows it.",
		problems:    changeProblems(preconditionFailed, tooLarge, wrongType),
	}, h.set)
}

func (h *Handler) set(ctx context.Context, in *setRequest) (*doneAnswer, error) {
	path, name, err := in.split("set")
	if err != nil {
		return nil, err
	}
	expected, err := in.revision()
	if err != nil {
		return nil, err
	}
	request := &apiv1.SetRequest{Address: path + ":" + name, Expected: expected, Id: in.id(), Until: in.Until, Async: in.async(), Confirm: in.Confirm}
	switch {
	case (in.Body.Value == nil) == (in.Body.Text == nil):
		return nil, model.Errorf(model.KindInvalid, `give either "value" or "text"`)
	case in.Body.Text != nil:
		request.Text = *in.Body.Text
	default:
		request.Value = in.Body.Value.toProto()
	}
	done, err := h.cfg.Core.Set(ctx, request)
	if err != nil {
		p := problemOf(h.asPreconditionFailed(ctx, path, expected, err))
		if p.Status == http.StatusPreconditionFailed {
			if current, readErr := h.cfg.Core.Get(ctx, &apiv1.GetRequest{Address: request.GetAddress()}); readErr == nil {
				reading := readingOf(current)
				p.Current = &reading
			}
		}
		return nil, p
	}
	answer := doneOf(done.GetRevision(), done.GetMirrored(), done.GetVia(), done.GetRequest())
	answer.Body.Command = commandOf(done.GetCommand())
	return answer, nil
}
