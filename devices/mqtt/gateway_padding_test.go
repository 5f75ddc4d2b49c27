package mqtt

import (
	"testing"
	"testing/synctest"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

// upgraded is the publisher of a node that came from release 0.3.0.
type upgraded struct{ devices.Publisher }

func (upgraded) ReadsPadding() bool { return true }

func (u upgraded) Child(segment, label string, schema *model.Schema) (devices.Publisher, error) {
	child, err := u.Publisher.Child(segment, label, schema)
	return upgraded{child}, err
}

func TestUpgradedNodeReadsPaddedNumbers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		record := devicetest.NewRecorder(schema)
		p := &publisher{Gateway: NewGateway(GatewayConfig{Mapping: new(Mapping), Publisher: upgraded{record}, MaxDevices: 4}), t: t, record: record}
		p.publish("hour", "12", ":value 12 good")
		p.publish("hour", "08", ":value 8 good")
		p.publish("hour", "4512E10", ":value - bad")
		p.publish("badge", "007", ":value 007 good")
	})
}
