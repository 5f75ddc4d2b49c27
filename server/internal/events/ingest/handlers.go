package ingest

import (
	"encoding/json"
	"errors"
	"math"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"banyan/model"
)

// OTLP serves log records sent by OTLP/HTTP 1 to /v1/logs, as protobuf or JSON, and by OTLP/gRPC to
// GRPCPath. It responds with success once all events are on disk, and reports how many records were
// rejected and why.
//
// A request with more than Config.MaxEvents or 2 MiB is stored in parts. If one fails, the sender
// is asked to repeat the request, and the Recorder gets the earlier parts again.
func OTLP(record Recorder, cfg Config) http.Handler {
	cfg = cfg.validate()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		in := formatOf(r)
		b := batch{bytesLeft: cfg.memoryLimit()}
		err := cfg.decodeOTLP(r, in, &b)
		if err != nil {
			cfg.Counters.Refused.Add(1)
		} else {
			if err = b.record(r.Context(), record, &cfg); err != nil {
				err = storeFailure(err)
			}
		}
		var refused *refusal
		errors.As(err, &refused)
		cfg.answer(w, in, in.success(&b), refused)
	})
}

// decodeOTLP decodes a request into a batch. Its error is a refusal.
func (c *Config) decodeOTLP(r *http.Request, in format, into *batch) error {
	if err := checkRequest(r, in != formatOther, "application/x-protobuf or application/json"); err != nil {
		return err
	}
	read := c.readBody
	if in == formatGRPC {
		read = c.readFrame
	}
	text, err := read(r)
	if err != nil {
		return err
	}
	decode := decodeProtobuf
	if in == formatJSON {
		decode = decodeOTLPJSON
	}
	if err := decode(text, into); err != nil {
		return refuse(http.StatusBadRequest, model.KindInvalid, err.Error())
	}
	return nil
}

// JSON serves events as plain JSON: an object, an array of objects, or a sequence of objects such
// as NDJSON. All events of a request are stored, or none, unless Config.Quarantine is set. The
// response is {"kept":N} with the number of any quarantined records, or a problem (RFC 9457) with
// the number and error of the first unusable record.
func JSON(record Recorder, cfg Config) http.Handler {
	cfg = cfg.validate()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		done, err := cfg.handlePlain(r, record)
		if refused, ok := errors.AsType[*refusal](err); ok {
			cfg.setRefusalHeaders(w, refused)
			refused.write(w)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(done)
	})
}

// handlePlain stores a plain JSON request. Its error is a refusal.
func (c *Config) handlePlain(r *http.Request, to Recorder) (outcome, error) {
	text := ""
	err := checkRequest(r, mayBeJSON(r), "application/json or application/x-ndjson")
	if err == nil {
		text, err = c.readBody(r)
	}
	if err != nil {
		c.Counters.Refused.Add(1)
		return outcome{}, err
	}

	done, err := c.storePlain(r.Context(), to, text)
	switch {
	case err == nil:
		return done, nil
	case errors.Is(err, errTooMany):
		return done, refuse(http.StatusRequestEntityTooLarge, model.KindExhausted, err.Error())
	}
	refused := storeFailure(err)
	if recordErr, ok := errors.AsType[*recordError](err); ok {
		refused.record = recordErr.record
	}
	return done, refused
}

// mayBeJSON checks the content type. syslog-ng and curl label any body as a form, so forms and
// plain text are accepted too, but only with a bearer token and without an Origin header. Another
// site cannot make a browser send such a request (CSRF).
func mayBeJSON(r *http.Request) bool {
	switch mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); mediaType {
	case "", "text/plain", "application/x-www-form-urlencoded":
		return strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ") && r.Header.Get("Origin") == ""
	default:
		return strings.Contains(mediaType, "json")
	}
}

// checkRequest refuses anything but a POST with a supported content type.
func checkRequest(r *http.Request, rightType bool, types string) error {
	switch {
	case r.Method != http.MethodPost:
		return refuse(http.StatusMethodNotAllowed, model.KindInvalid, "events are sent with POST")
	case !rightType:
		return refuse(http.StatusUnsupportedMediaType, model.KindInvalid, "the body is not of a type that is read here: send "+types+", and say so in the header Content-Type")
	}
	return nil
}

// setRefusalHeaders sets the HTTP headers that accompany a refusal.
func (c *Config) setRefusalHeaders(w http.ResponseWriter, refused *refusal) {
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	switch {
	case refused.retryable():
		h.Set("Retry-After", strconv.Itoa(int(math.Ceil(c.RetryAfter.Seconds()))))
	case refused.status == http.StatusMethodNotAllowed:
		h.Set("Allow", http.MethodPost)
	case refused.status == http.StatusUnsupportedMediaType:
		h.Set("Accept-Encoding", "gzip")
	}
}
