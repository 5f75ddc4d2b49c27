package host

import (
	"os"
	"path/filepath"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"
)

func TestIdentityComesFromTheFirmware(t *testing.T) {
	sys := t.TempDir()
	t.Setenv("HOST_SYS", sys)
	folder := filepath.Join(sys, "firmware/devicetree/base")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(folder, "model"), []byte("Raspberry Pi 5\x00"), 0o600); err != nil {
		t.Fatal(err)
	}
	d, err := Driver{}.Open(devices.Settings{})
	if err != nil {
		t.Fatal(err)
	}
	record := devicetest.NewRecorder(schema)
	if err := d.Poll(t.Context(), record); err != nil {
		t.Fatal(err)
	}
	if got := record.Named("model").Value.Text(); got != "Raspberry Pi 5" {
		t.Errorf("the model is %q", got)
	}
	if u := record.Named("serial_number"); u.Quality.Reason != model.ReasonUnsupported {
		t.Errorf("the serial number is %v", u)
	}
}
