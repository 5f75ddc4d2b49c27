package tcp_test

import (
	"errors"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/tcp"
	"banyan/model"
)

func TestEncoding(t *testing.T) {
	for _, c := range []struct {
		encoding, sent, expect, banner string
		undecodable                    bool
	}{
		{"auto", "220 B\xfcro ready\r\n", "220", "220 B\uFFFDro ready", true},
		{"latin1", "220 B\xfcro ready\r\n", "Büro", "220 Büro ready", false},
		{"auto", "\xff\xfe\x18login:", "login", "..login:", false}, // telnet
	} {
		settings, err := devices.Resolve(devices.Complete(tcp.Driver{}.Schema()), with(serve(t, nil, say(c.sent)), "expect", c.expect, "encoding", c.encoding))
		if err != nil {
			t.Fatal(err)
		}
		d, err := tcp.Driver{}.Open(settings)
		if err != nil {
			t.Fatal(err)
		}

		r := devicetest.NewRecorder(tcp.Driver{}.Schema())
		err = errors.Join(d.Poll(t.Context(), r), d.Close())
		u, reported := r.Named("banner"), len(r.TakeUndecodable()) > 0
		if err != nil || u.Value.Text() != c.banner || (u.Quality != model.QualityGood) != c.undecodable || reported != c.undecodable {
			t.Errorf("%+v: %q, %v, reported %t, %v", c, u.Value.Text(), u.Quality, reported, err)
		}
	}
}
