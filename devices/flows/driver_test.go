package flows

import (
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/porttest"
	"banyan/model"
)

func TestDriver(t *testing.T) {
	devicetest.Run(t, Driver{}, devices.Settings{"listen": model.String(porttest.ReserveUDP(t))})
}
