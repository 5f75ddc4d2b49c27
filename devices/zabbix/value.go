package zabbix

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
)

// maxText limits a string value.
const maxText = 64 << 10

// values reads the points of the device, or the columns of a row. row identifies its counters.
func (r *round) values(ctx context.Context, points []profiles.Point, macros map[string]string, row string) []devices.Update {
	batch := make([]devices.Update, len(points))
	for i := range points {
		if compute := points[i].Driver.(*item).compute; compute != nil {
			batch[i].Value, batch[i].Quality = compute.Compute(&points[i], func(at int) (model.Value, model.Quality) { return batch[at].Value, batch[at].Quality })
			batch[i].Source = now()
		} else {
			batch[i] = r.value(ctx, &points[i], macros, row)
		}
		batch[i].Variable = i
	}
	return batch
}

func (r *round) value(ctx context.Context, p *profiles.Point, macros map[string]string, row string) devices.Update {
	it := p.Driver.(*item)
	sent, got := r.source(ctx, it, macros)
	_, rowName, _ := strings.Cut(row, "\x00")
	what := subject{key: it.key, sent: sent, owner: p.Name, row: rowName}
	u := devices.Update{Source: model.TimeOf(got.at)}
	text := got.text
	err := got.err
	if err == nil {
		text, err = r.extract(it, text, macros)
	}
	switch {
	case err != nil:
	case p.Rate:
		u.Value, u.Quality, err = r.rate(p, row+"\x00"+p.Name, text, got.at)
	case p.Type == model.TypeString && p.Values == nil:
		u.Value, u.Quality, err = parseValue(p, r.redact(what, text))
		if r.undecodable && strings.ContainsRune(text, utf8.RuneError) {
			u.Quality = devices.QualityUndecodable
		}
	default:
		u.Value, u.Quality, err = parseValue(p, text)
	}
	if refused := (*refusal)(nil); it.optional && errors.As(err, &refused) && refused.reason == model.ReasonUnsupported {
		u.Quality = model.Quality{Level: model.Bad, Reason: refused.reason}
	} else if err != nil {
		u.Value = model.Value{}
		u.Quality = r.problem(what, err)
	}
	return u
}

// source returns the key or macro of an item, and its text.
func (r *round) source(ctx context.Context, it *item, macros map[string]string) (string, *reply) {
	if it.macro != "" {
		text, found := macros[it.macro]
		got := &reply{text: text, at: time.Now()}
		if !found {
			got.err = &refusal{model.ReasonUnsupported, "discovery did not give it"}
		}
		return it.macro, got
	}
	return r.getKey(ctx, it.key, macros)
}

// extract selects the part of a reply that an item wants.
func (r *round) extract(it *item, text string, macros map[string]string) (string, error) {
	text, err := r.selected(it, text, macros)
	if err != nil {
		return "", err
	}
	if len(text) > maxText {
		return "", fmt.Errorf("the value has %d bytes, the limit is %d", len(text), maxText)
	}
	text, fits := it.steps.Apply(text)
	if !fits {
		return "", errors.New("the value does not fit its preprocessing")
	}
	return text, nil
}

// selected applies an item's cut and its path.
func (r *round) selected(it *item, reply string, macros map[string]string) (string, error) {
	if it.selector == "" {
		return it.format.part(reply)
	}
	document, err := r.documents.decode(it.format, reply)
	if err != nil {
		return "", err
	}
	var found []string
	if root, isXML := document.(*element); isXML {
		found = it.xpath.texts(root, macros)
	} else if text, there := it.path.text(document, macros); there {
		found = []string{text}
	}
	switch len(found) {
	case 0:
		return "", &refusal{model.ReasonUnsupported, "the reply has nothing at " + it.selector}
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("the reply has %d values at %s", len(found), it.selector)
}

// parseValue converts a text to the type of a point.
func parseValue(p *profiles.Point, text string) (model.Value, model.Quality, error) {
	if p.Type == model.TypeString && p.Values == nil {
		return model.String(strings.TrimRight(text, "\r\n")), model.QualityGood, nil
	}
	text = strings.TrimSpace(text)
	if whole, err := strconv.ParseInt(text, 10, 64); err == nil && p.Type == model.TypeTime {
		if whole < 0 || whole > math.MaxInt64/int64(time.Second) {
			return model.Value{}, model.QualityGood, errors.New("the time is out of range")
		}
		return model.Scalar(model.TypeTime, uint64(model.TimeOf(time.Unix(whole, 0)))), model.QualityGood, nil
	} else if err == nil {
		return p.ConvertInt(whole)
	}
	if truth, known := model.ParseBool(text); known && p.Type == model.TypeBool {
		return model.Bool(truth), model.QualityGood, nil
	}
	number, err := parseNumber(text)
	if err != nil {
		return model.Value{}, model.QualityGood, err
	}
	unscaled := (p.Scale == 0 || p.Scale == 1) && p.Offset == 0
	if p.Type == model.TypeInt64 && unscaled {
		number = math.Trunc(number) // as Zabbix does
	}
	return p.Convert(number)
}

func parseNumber(text string) (float64, error) {
	number, err := strconv.ParseFloat(text, 64)
	finite := !math.IsNaN(number) && !math.IsInf(number, 0)
	if err != nil || !finite || strings.ContainsAny(text, "xX_") { // Go also reads 0x1p4 and 1_000
		return 0, notNumber(text)
	}
	return number, nil
}

// counter is one reading of a counter. whole is exact beyond 2^53, and 0 if it is no whole number.
type counter struct {
	number float64
	whole  uint64
	at     time.Time
}

// rate notes a counter, and returns its growth per second since the last poll.
func (r *round) rate(p *profiles.Point, id, text string, at time.Time) (model.Value, model.Quality, error) {
	text = strings.TrimSpace(text)
	number, err := parseNumber(text)
	if err != nil {
		return model.Value{}, model.QualityGood, err
	}
	next := counter{number: number, at: at}
	if whole, err := strconv.ParseUint(text, 10, 64); err == nil {
		next.whole = whole
	}
	r.after[id] = next
	last, known := r.before[id]
	growth := next.number - last.number
	if last.whole > 0 && next.whole > 0 {
		growth = float64(next.whole - last.whole)
		known = next.whole >= last.whole
	}
	if !known || growth < 0 || !at.After(last.at) {
		return model.Value{}, model.QualityNotRead, nil
	}
	return p.Convert(growth / at.Sub(last.at).Seconds())
}
