package zabbix

import (
	"testing"

	"banyan/devices"
	"banyan/model"
)

func TestEncoding(t *testing.T) {
	f := startFake(t, nil, map[string]string{"agent.ping": "1", "room": "B\xfcro"})
	for encoding, want := range map[string]string{"auto": "room B\uFFFDro uncertain", "latin1": "room Büro good"} {
		r := open(t, f, "points: {room: {key: room, type: string}}", devices.Settings{"encoding": model.String(encoding)})
		r.poll(want)
		if reports := r.TakeUndecodable(); (len(reports) == 1) != (encoding == "auto") {
			t.Errorf("%s: %d reports", encoding, len(reports))
		}
	}
}
