package amqp

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"banyan/devices/devicetest"
	"banyan/devices/internal/mapping"
	"banyan/internal/text/charset"

	amqp091 "github.com/rabbitmq/amqp091-go"
)

func compress[W io.WriteCloser](t *testing.T, open func(io.Writer) W, text string) []byte {
	var packed bytes.Buffer
	w := open(&packed)
	_, err := io.WriteString(w, text)
	must(t, err)
	must(t, w.Close())
	return packed.Bytes()
}

func TestCompressedBodies(t *testing.T) {
	packed := compress(t, gzip.NewWriter, "open")
	for _, c := range []struct {
		encoding string
		body     []byte
		readable bool
	}{
		{"gzip", packed, true}, {"gzip:UTF-8", packed, true}, {"deflate", compress(t, zlib.NewWriter, "open"), true}, {"utf-8", []byte("open"), true},
		{"", packed, false}, {"gzip", packed[:len(packed)-1], false}, {"gzip", compress(t, gzip.NewWriter, strings.Repeat("a", 1<<20)), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			view, _ := mapping.NewView(nil, schema, "", 0)
			d, r := &device{view: view}, devicetest.NewRecorder(schema)
			must(t, d.publishMessage(r, &amqp091.Delivery{Body: []byte("shut")}, false, nil))

			m := &amqp091.Delivery{ContentEncoding: c.encoding, Body: c.body}
			err := d.publishMessage(r, m, false, nil)
			e, _ := eventOf(m, charset.UTF8)
			value, message := "open good", "open"
			if !c.readable {
				value, message = "shut bad", "not plain text"
			}
			devicetest.Await(t, r, "values:value "+value)
			if (err == nil) != c.readable || !strings.HasSuffix(e.Message, message) {
				t.Errorf("%q: %v, and the event %.80q", c.encoding, err, e.Message)
			}
		})
	}
}

func TestCharacterEncodings(t *testing.T) {
	for _, c := range []struct{ setting, contentType, want string }{
		{"", "", "B\uFFFDro"}, {"latin1", "", "Büro"}, {"", "text/plain; charset=ISO-8859-1", "Büro"}, {"cp1251", "text/plain; charset=latin1", "Bьro"},
	} {
		encoding, _ := charset.Named(c.setting)
		e, undecodable := eventOf(&amqp091.Delivery{ContentType: c.contentType, Body: []byte("B\xfcro")}, encoding)
		if e.Message != c.want || string(e.Raw) != "B\xfcro" || undecodable != (c.want == "B\uFFFDro") {
			t.Errorf("%+v: %q, raw %q, undecodable %t", c, e.Message, e.Raw, undecodable)
		}
	}
}
