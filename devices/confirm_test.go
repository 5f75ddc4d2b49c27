package devices_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/command"
	"banyan/internal/command/commandtest"
	"banyan/model"
)

// actuator is a driver and its only device.
type actuator struct {
	devices.Device
	commandtest.Equipment
}

var actuatorSchema = &model.Schema{
	Kind: "actuator", Variables: []model.Variable{{Name: "position", Type: model.TypeInt64, Writable: true, Right: model.RightOperate}},
}

func (*actuator) Schema() *model.Schema                           { return actuatorSchema }
func (a *actuator) Open(devices.Settings) (devices.Device, error) { return a, nil }
func (*actuator) Poll(context.Context, devices.Publisher) error   { return nil }
func (*actuator) Close() error                                    { return nil }

func (a *actuator) Write(ctx context.Context, _ int, value model.Value, publish devices.Publisher) error {
	a.Command(int(value.Int64()))
	command.Expect(ctx, command.Check{Look: func(context.Context) command.Observation {
		position, _ := a.Read()
		found := model.Int64(int64(position))
		publish.Publish([]devices.Update{{Value: found, Source: model.TimeOf(time.Now())}})
		return command.Compare(found.Equal(value), model.Value{}, found)
	}})
	return nil
}

func TestCommandIsCheckedWithoutDelayingItsCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &actuator{Equipment: commandtest.Equipment{Behaviour: commandtest.Late}}
		r := devicetest.Start(t, a)
		synctest.Wait()
		write := func(value int64) <-chan command.Report {
			final, began := make(chan command.Report, 1), time.Now()
			tracker := &command.Tracker{Later: func(r command.Report) { final <- r }}
			ctx, cancel := context.WithCancel(command.With(t.Context(), tracker))
			defer cancel()
			if err := r.Manager.Write(ctx, r.ID, "position", model.Int64(value)); err != nil || time.Since(began) > 0 || !tracker.Report().Provisional {
				t.Errorf("%v after %s: %q", err, time.Since(began), tracker.Report())
			}
			return final
		}
		want := func(final <-chan command.Report, prefix string) {
			t.Helper()
			if got := (<-final).String(); !strings.HasPrefix(got, prefix) {
				t.Errorf("the final outcome is %q, want %q", got, prefix)
			}
		}

		first, second := write(1), write(2)
		want(first, "unknown: a later command")
		want(second, "confirmed: the device shows 2")
		if got := r.Named("position").Value.Int64(); got != 2 {
			t.Errorf("the tree shows %d", got)
		}

		third := write(3)
		r.Stop()
		want(third, "unknown: the device was stopped")
		if a.Received() != 3 {
			t.Errorf("three commands arrived as %d", a.Received())
		}
	})
}
