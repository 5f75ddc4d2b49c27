package devices_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// slowSink takes its time to store rows and events. For a row it then returns err. A row must not
// outlast the poll: the manager would wait for a mutex, and virtual time would stop.
type slowSink struct {
	*devicetest.Recorder
	takes, events time.Duration
	err           error
}

func (s slowSink) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	time.Sleep(s.takes)
	if s.err != nil {
		return nil, s.err
	}
	return s.Recorder.Child(segment, label, schema)
}

func (s slowSink) Record(context.Context, []model.Event, []byte) error {
	time.Sleep(s.events)
	return nil
}

// runWithSink polls one device, first after 1s and with a timeout of 1s.
func runWithSink(t *testing.T, paced bool, sink slowSink, poll func(context.Context, devices.Publisher) error) *node {
	t.Helper()
	sink.Recorder = devicetest.NewRecorder(devices.Complete(fakeSchema))
	n := &node{t: t, driver: &fake{}, records: map[uint64]*devicetest.Recorder{1: sink.Recorder}, ended: make(chan error, 1)}
	var driver devices.Driver = n.driver
	if paced {
		driver = pacedDriver{n.driver}
	}

	var err error
	n.Manager, err = devices.New(devices.Config{
		Drivers: []devices.Driver{driver}, Random: func() float64 { return 0.5 }, Sink: func(model.ContextID) devices.Sink { return sink },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	n.cancel = cancel
	go func() { n.ended <- n.Run(ctx) }()
	t.Cleanup(func() { _ = n.stop() })

	n.driver.device("a").does(poll)
	n.want(spec(1, "a", time.Hour))
	return n
}

func TestSlowNodeIsNoFaultOfTheDevice(t *testing.T) {
	for name, c := range map[string]struct {
		sink        slowSink
		answerAfter time.Duration
		at          time.Duration // just after the poll has ended
		state, says string
	}{
		"slow commit":             {slowSink{takes: 20 * time.Second}, 900 * time.Millisecond, 22 * time.Second, devices.StateOK, ""},
		"slow events":             {slowSink{events: 20 * time.Second}, 900 * time.Millisecond, 22 * time.Second, devices.StateOK, ""},
		"and a silent device":     {slowSink{takes: 20 * time.Second}, time.Hour, 22100 * time.Millisecond, devices.StateNoResponse, "no response within 1s"},
		"commit that times out":   {slowSink{takes: 30 * time.Second, err: model.Errorf(model.KindTimeout, "late")}, 0, 32 * time.Second, devices.StateFailed, "this node"},
		"commit that is too slow": {slowSink{events: 3 * time.Minute}, time.Second, 182 * time.Second, devices.StateFailed, "this node"},
	} {
		for kind, paced := range map[string]bool{"paced": true, "fixed timeout": false} {
			t.Run(name+", "+kind, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					n := runWithSink(t, paced, c.sink, func(ctx context.Context, p devices.Publisher) error {
						if _, err := p.Child("row", "Row", devices.FolderSchema); err != nil {
							return err
						}
						if err := p.Record(ctx, nil, nil); err != nil {
							return err
						}
						select {
						case <-time.After(c.answerAfter):
							return nil
						case <-ctx.Done():
							return ctx.Err()
						}
					})

					pass(c.at)
					says := n.records[1].Named(devices.VariableLastError).Value.Text()
					if n.state(1) != c.state || !strings.Contains(says, c.says) {
						t.Errorf("it is %s (%s), want %s (%s)", n.state(1), says, c.state, c.says)
					}
				})
			})
		}
	}
}

// Drivers tell a timeout from a stop by the error of a context that they have derived.
func TestDerivedContextOfAPollTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended := make(chan error, 1)
		runWithSink(t, false, slowSink{}, func(ctx context.Context, _ devices.Publisher) error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			<-ctx.Done()
			ended <- ctx.Err()
			return ctx.Err()
		})
		if err := <-ended; model.KindOf(err) != model.KindTimeout {
			t.Errorf("it ends with %v", err)
		}
	})
}
