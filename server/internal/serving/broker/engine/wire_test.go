package engine

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// This file converts between packets and the words of a script. It does not use package packet, so
// that a mistake there cannot hide itself.

var typeNames = strings.Fields("reserved connect connack publish puback pubrec pubrel pubcomp subscribe suback unsubscribe unsuback pingreq pingresp disconnect auth")

// The encodings of properties. Positive ones are the sizes of numbers.
const (
	asText = -iota
	asPair
	asVarint
)

var wireProperties = map[byte]struct {
	name     string
	encoding int
}{
	1: {"format", 1}, 2: {"expiry", 4}, 3: {"type", asText}, 8: {"response", asText}, 9: {"correlation", asText},
	11: {"sub", asVarint}, 17: {"session", 4}, 18: {"assigned", asText}, 21: {"method", asText}, 23: {"problems", 1},
	24: {"delay", 4}, 31: {"reason", asText}, 33: {"receive", 2}, 34: {"aliases", 2}, 35: {"alias", 2},
	38: {"user", asPair}, 39: {"size", 4},
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func number(text string, size int) []byte {
	return binary.BigEndian.AppendUint64(nil, must(strconv.ParseUint(text, 10, 64)))[8-size:]
}

func prefixed(text string) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...)
}

func sized(body []byte) []byte { return append(binary.AppendUvarint(nil, uint64(len(body))), body...) }

// content expands "-" to nothing, and "*N" to N bytes of a pattern.
func content(word string) string {
	if size, ok := strings.CutPrefix(word, "*"); ok {
		n := must(strconv.Atoi(size))
		return strings.Repeat("abcdefg", n/7+1)[:n]
	}
	return strings.TrimPrefix(word, "-")
}

func wordOf(payload string) string {
	if payload == "" {
		return "-"
	}
	if short := fmt.Sprint("*", len(payload)); len(payload) > 9 && content(short) == payload {
		return short
	}
	return payload
}

type words []string

func (w words) value(prefix, otherwise string) string {
	for _, word := range w {
		if value, ok := strings.CutPrefix(word, prefix); ok {
			return value
		}
	}
	return otherwise
}

func (w words) flag(name string, bit byte) byte {
	if slices.Contains(w, name) {
		return bit
	}
	return 0
}

func (w words) qos() byte { return w.flag("q1", 1) | w.flag("q2", 2) }

// raw encodes hexadecimal bytes, and 'TEXT with its length.
func (w words) raw() (out []byte) {
	for _, word := range w {
		if text, ok := strings.CutPrefix(word, "'"); ok {
			out = append(out, prefixed(text)...)
		} else {
			out = append(out, must(hex.DecodeString(word))...)
		}
	}
	return out
}

func (w words) properties(version byte, prefix string) (out []byte) {
	if version < 5 {
		return nil
	}
	for _, word := range w {
		for id, p := range wireProperties {
			switch value, ok := strings.CutPrefix(word, prefix+p.name+"="); {
			case !ok:
			case p.encoding == asText:
				out = slices.Concat(out, []byte{id}, prefixed(value))
			case p.encoding == asPair:
				key, value, _ := strings.Cut(value, ",")
				out = slices.Concat(out, []byte{id}, prefixed(key), prefixed(value))
			case p.encoding == asVarint:
				out = binary.AppendUvarint(append(out, id), must(strconv.ParseUint(value, 10, 32)))
			default:
				out = slices.Concat(out, []byte{id}, number(value, p.encoding))
			}
		}
	}
	return sized(out)
}

// connect encodes a body. "keep" asks for a persistent session; QoS and "retain" are those of the will.
func (w words) connect(version byte) []byte {
	name := "MQTT"
	if version == 3 {
		name = "MQIsdp"
	}
	if slices.Contains(w, "keep") && w.value("session=", "") == "" {
		w = append(w, "session=3600")
	}
	flags := 0xc2 ^ w.flag("keep", 2) | w.qos()<<3 | w.flag("retain", 0x20)
	var will []byte
	if topic := w.value("will=", ""); topic != "" {
		flags |= 4
		will = slices.Concat(w.properties(version, "will."), prefixed(topic), prefixed("gone"))
	}
	return slices.Concat(prefixed(name), []byte{version | w.flag("bridge", 0x80), flags}, number(w.value("alive=", "0"), 2),
		w.properties(version, ""), prefixed(w.value("id=", "")), will, prefixed("any"), prefixed(w.value("as=", "ann")))
}

func encode(version byte, kind string, w words) []byte {
	first := byte(slices.Index(typeNames, kind)) << 4
	if kind == "pubrel" || strings.HasSuffix(kind, "subscribe") {
		first |= 2
	}
	var body []byte
	switch kind {
	case "bytes":
		return w.raw()
	case "packet": // the first byte and the body
		first, body = w.raw()[0], w.raw()[1:]
	case "connect":
		body = w.connect(version)
	case "publish":
		first |= w.qos()<<1 | w.flag("retain", 1) | w.flag("dup", 8)
		if body = prefixed(content(w[0])); w.qos() > 0 {
			body = append(body, number(w.value("@", ""), 2)...)
		}
		body = slices.Concat(body, w.properties(version, ""), []byte(content(w[1])))
	case "subscribe", "unsubscribe": // @ID FILTER,OPTIONS...
		body = append(number(w[0][1:], 2), w.properties(version, "")...)
		for _, word := range w[1:] {
			if filter, options, _ := strings.Cut(word, ","); !strings.Contains(word, "=") {
				body = slices.Concat(body, prefixed(content(filter)), words{options}.raw())
			}
		}
	case "disconnect":
		if len(w) > 0 {
			body = append(w[:1].raw(), w.properties(version, "")...)
		}
	case "pingreq":
	default: // @ID [CODE]
		body = append(number(w[0][1:], 2), w[1:].raw()...)
	}
	return append([]byte{first}, sized(body)...)
}

// fields reads the body of a packet. It panics if that is too short.
type fields struct{ *bytes.Buffer }

func (f fields) number(size int) (n int) {
	for range size {
		n = n<<8 | int(must(f.ReadByte()))
	}
	return n
}

func (f fields) take(n int) []byte { return slices.Clip(f.Next(n))[:n] }

func (f fields) text() string { return string(f.take(f.number(2))) }

func (f fields) properties(version byte) (w words) {
	if version < 5 {
		return nil
	}
	for list := (fields{bytes.NewBuffer(f.take(int(must(binary.ReadUvarint(f)))))}); list.Len() > 0; {
		switch p := wireProperties[byte(list.number(1))]; {
		case p.name == "reason" || p.name == "assigned": // the texts vary
			list.text()
			w = append(w, p.name)
		case p.encoding == asText:
			w = append(w, p.name+"="+list.text())
		case p.encoding == asPair:
			w = append(w, p.name+"="+list.text()+","+list.text())
		case p.encoding == asVarint:
			w = append(w, fmt.Sprint(p.name, "=", must(binary.ReadUvarint(list))))
		default:
			w = append(w, fmt.Sprint(p.name, "=", list.number(p.encoding)))
		}
	}
	return w
}

func (f fields) publish(version, flags byte) words {
	w := words{f.text(), ""}
	if qos := flags >> 1 & 3; qos > 0 {
		w = append(w, fmt.Sprint("q", qos), fmt.Sprint("@", f.number(2)))
	}
	if flags&1 != 0 {
		w = append(w, "retain")
	}
	if flags&8 != 0 {
		w = append(w, "dup")
	}
	w = append(w, f.properties(version)...)
	w[1] = wordOf(string(f.take(f.Len())))
	return w
}

// decode reads a packet of the server.
func decode(version byte, r *bufio.Reader) (string, error) {
	first, _ := r.ReadByte() // the next read fails too
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return "", err
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return "", err
	}

	f, w := fields{bytes.NewBuffer(body)}, words{typeNames[first>>4]}
	if w[0] != "publish" && first&15 != w.flag("pubrel", 2) {
		w = append(w, "with wrong flags")
	}
	switch w[0] {
	case "publish":
		w = append(w, f.publish(version, first)...)
	case "connack":
		w = append(w, []string{"new", "present"}[f.number(1)])
	case "disconnect", "pingresp":
	default:
		w = append(w, fmt.Sprint("@", f.number(2)))
	}
	if f.Len() > 0 && !strings.HasSuffix(w[0], "suback") {
		w = append(w, hex.EncodeToString(f.take(1)))
	}
	if f.Len() > 0 {
		w = append(w, f.properties(version)...)
	}
	for f.Len() > 0 {
		w = append(w, hex.EncodeToString(f.take(1)))
	}
	return strings.Join(w, " "), nil
}
