package mqtt

import (
	"testing"
	"testing/synctest"

	"banyan/devices/devicetest"
)

func TestNumberReadsPaddedNumbers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record := devicetest.NewRecorder(schema)
		p := &publisher{Gateway: NewGateway(GatewayConfig{Mapping: new(Mapping), Publisher: record, MaxDevices: 4}), t: t, record: record}
		p.publish("hour", "12", ":value 12 good")
		p.publish("hour", "08", ":value 8 good")
		p.publish("hour", "4512E10", ":value - bad")
		p.publish("badge", "007", ":value 007 good")
	})
}
