package topologies

import (
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	bacnetsim "banyan/internal/bacnet/simulated"
	"banyan/internal/bacnet/wire"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
)

// monitor serves a simulated device with the instance 1, and creates /devices/ahu for it at hq.
func (c *clusterTrial) monitor(d *bacnetsim.Device) {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	c.must(err)
	var serving sync.WaitGroup
	serving.Go(func() { bacnetsim.Server{Direct: d}.Serve(conn) })
	c.Cleanup(func() {
		_ = conn.Close()
		serving.Wait()
	})

	c.create("hq", "/devices/ahu", "bacnet", map[string]model.Value{
		"address": model.String(conn.LocalAddr().String()), "instance": model.Int64(1),
		"poll_interval": model.Duration(time.Second), "timeout": model.Duration(3 * time.Second),
	})
}

func answerNothing(bacnetsim.Request, func() *wire.APDU) *wire.APDU { return nil }

// TestHeavyClusterMeetsBACnetObligations keeps the device silent until the leader is dead, so that only
// the next one can end the override and deliver the acknowledgement.
func TestHeavyClusterMeetsBACnetObligations(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	d := bacnetsim.NewDevice(1, "AHU", bacnetsim.Options{})
	damper := d.Add(wire.AnalogOutput.Instance(1), "Damper", bacnetsim.Commandable(wire.Real(20)))
	d.Transition(damper, bacnetsim.Offnormal, "stuck")
	released := func() bool { return d.Get(damper, wire.PriorityArray).At(7).Is(wire.TagNull) }

	c := upClusters(t, "network: bacnet\nnodes: {hq: {members: 3}}")
	c.monitor(d)
	id := c.alert("/alerts/device-alarm").ID
	c.at("hq", "an override", func(client *Client) error {
		return c.command(client, "/devices/ahu/analog-output-1", "write", "value=70", "for=10s")
	})
	d.SetHook(answerNothing)
	c.at("hq", "an acknowledgement", func(client *Client) error {
		_, err := client.Alerts.ActOnAlert(t.Context(), &apiv1.ActOnAlertRequest{Id: id, Action: "acknowledge"})
		return err
	})

	c.kill("hq", c.whole("hq"))
	if released() || d.AcknowledgedBy(damper) != "" {
		t.Fatal("nothing is left for the next leader")
	}
	d.SetHook(nil)
	c.shows("hq", "/devices/ahu:state", "ok good")
	waittest.Until(t, "the override is released", released)
	waittest.Until(t, "the alarm is acknowledged", func() bool { return d.AcknowledgedBy(damper) == "admin@hq" })
	if after := c.alert("/alerts/device-alarm").ID; after != id {
		t.Errorf("the alert %s has become %s", id, after)
	}
}

// TestHeavyTrendLogsFillGaps logs values during each outage that the sensor never shows to the node.
func TestHeavyTrendLogsFillGaps(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const address = "/devices/ahu/analog-input-1:value"
	d := bacnetsim.NewDevice(1, "AHU", bacnetsim.Options{})
	d.SetClock(-5 * time.Hour)
	sensor := d.Add(wire.AnalogInput.Instance(1), "Supply air", bacnetsim.Value(wire.Real(0)))
	log := d.Add(wire.TrendLog.Instance(1), "Trend", bacnetsim.Logs(sensor, time.Second))

	c := upClusters(t, "network: bacnet\nnodes: {hq: {}}")
	c.monitor(d)
	var logged []float64
	outage := func(name string, begin, end func()) {
		c.shows("hq", address, "0 good")
		c.polled("hq", "/devices/ahu", time.Now().Add(3*time.Second))
		begin()
		for range 3 {
			logged = append(logged, float64(len(logged)+1))
			d.Log(log, wire.Real(float32(len(logged))), 0)
			time.Sleep(time.Second) // the log's interval
		}
		end()

		c.at("hq", "history after "+name, func(client *Client) error {
			past, err := client.History.History(t.Context(), &apiv1.HistoryRequest{Address: address})
			var got []float64
			for _, s := range past.GetSamples() {
				if value := s.GetValue().GetNumberValue(); value != 0 && s.GetQuality() == "good" {
					got = append(got, value)
				}
			}
			if !slices.Equal(got, logged) {
				return fmt.Errorf("it has %v, want %v: %v, %w", got, logged, past, err)
			}
			return nil
		})
	}

	outage("a stop", func() { c.must(c.n.Stop(t.Context(), "hq")) }, func() { c.revive("hq") })
	outage("a silence", func() {
		d.SetHook(answerNothing)
		c.shows("hq", address, "bad no-response")
	}, func() { d.SetHook(nil) })
	outage("a kill", func() { c.kill("hq", 0) }, func() { c.revive("hq") })
	c.shows("hq", address, "0 good")
}
