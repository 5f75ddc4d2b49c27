// Package ingest decodes events that programs send over HTTP: OpenTelemetry logs (OTLP, as protobuf
// or JSON) and plain JSON.
//
// It owns the mapping from requests to events, and the responses. It does not own the server, which
// has already checked the sender, the context, and the limits on size and time. Nor does it store
// events: a Recorder does.
package ingest
