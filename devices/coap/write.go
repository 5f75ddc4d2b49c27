package coap

import (
	"context"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/internal/command"
	"banyan/model"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
)

// Write sends a point's value to its resource, and reads the resource back.
func (d *device) Write(ctx context.Context, variable int, value model.Value, publish devices.Publisher) error {
	point := d.view.Points()[variable-variablesOwn]
	keys, _ := point.Driver.(pointKeys)
	body, err := point.Render(keys.Template, value)
	if err != nil {
		return err
	}
	format := message.TextPlain
	if strings.Contains(keys.Template, mapping.JSONPlace) || strings.HasPrefix(keys.Template, "{") {
		format = message.AppJSON
	}
	var sent, confirmed bool
	var refusal error
	var seen command.Observation
	var code codes.Code
	err = d.withConn(ctx, func() error {
		method := codes.PUT
		if keys.Method == "post" {
			method = codes.POST
		}
		sent = true
		response, err := d.send(ctx, method, point.Key, format, body)
		if err != nil {
			return err
		}
		confirmed = true
		if !response.succeeded() {
			refusal = model.Errorf(model.KindInvalid, "%v", response.problem)
		}
		seen, code, err = d.readBack(ctx, point, value, publish)
		return err
	})
	switch {
	case refusal != nil:
		return refusal
	case code == codes.MethodNotAllowed:
		command.Unverifiable(ctx, "the resource can be written but not read")
		return nil
	case confirmed:
		look := func(ctx context.Context) command.Observation { return d.lockAndReadBack(ctx, point, value, publish) }
		mapping.Expect(ctx, point.Point.Point, value, command.Check{Seen: seen, Look: look})
		return nil
	case sent:
		return model.Errorf(model.KindUnknownFate, "the device did not confirm the value: %v", err)
	}
	return model.Errorf(model.KindUnavailable, "%v", err)
}

// readBack reads and publishes a point's resource, and compares the point with what was sent. The
// caller holds connLock.
func (d *device) readBack(ctx context.Context, point *mapping.Mapped, sent model.Value, publish devices.Publisher) (command.Observation, codes.Code, error) {
	asked := time.Now()
	a, err := d.get(ctx, point.Key)
	if err != nil {
		return mapping.NotRead(err), codes.Empty, err
	}
	_ = d.publishAnswer(publish, point.Key, a, asked, nil) // an error is reported through the value's quality
	if a.problem != nil {
		return mapping.NotRead(a.problem), a.code, nil
	}

	found, quality, _ := point.Value(&mapping.Content{Payload: a.body, Encoding: d.view.Encoding})
	return mapping.Observe(found.Equal(sent), model.Value{}, found, quality), a.code, nil
}

// lockAndReadBack is readBack for a caller that does not hold connLock.
func (d *device) lockAndReadBack(ctx context.Context, point *mapping.Mapped, sent model.Value, publish devices.Publisher) (seen command.Observation) {
	err := d.withConn(ctx, func() (err error) {
		seen, _, err = d.readBack(ctx, point, sent, publish)
		return err
	})
	if err != nil {
		return mapping.NotRead(err)
	}
	return seen
}
