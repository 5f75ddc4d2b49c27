package receiver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

// influxRoutes are what InfluxDB's clients ask before they write.
func influxRoutes() []controller.Route {
	ping := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }
	return []controller.Route{
		{Pattern: "GET /ping", Handler: http.HandlerFunc(ping), Requirement: access.Requirement{Who: access.Public}},
		{Pattern: "POST /query", Handler: withoutDisplays(http.HandlerFunc(influxQuery)), Requirement: access.Requirement{Who: access.Authenticated}, BasicAuth: true},
	}
}

// influxQuery accepts the statement with which Telegraf begins. Any database can be written to without it.
func influxQuery(w http.ResponseWriter, q *http.Request) {
	if q.ParseForm() != nil || !strings.HasPrefix(strings.ToUpper(q.Form.Get("q")), "CREATE DATABASE ") {
		refuseInflux(w, model.Errorf(model.KindInvalid, "InfluxQL is not supported: query with PromQL at /prometheus"))
		return
	}
	w.Header().Set("Content-Type", mediaJSON)
	_, _ = w.Write([]byte(`{"results":[{"statement_id":0}]}`))
}

func (r *Receivers) influxWrite(w http.ResponseWriter, q *http.Request) {
	var unsupported error
	if !isPlainOrGzip(q) {
		unsupported = model.Errorf(model.KindUnsupported, "send line protocol plain or compressed with gzip")
	}

	// Most clients can name a bucket, and neither a parameter nor a header.
	form := q.URL.Query()
	bucket, err := r.target(q.Context(), folder.String()+"/"+cmp.Or(form.Get("bucket"), form.Get("db")))
	if err == nil && form.Get("path")+q.Header.Get("Banyan-Path") == "" {
		q.Header.Set("Banyan-Path", bucket.Path.String())
		senders.SentTo(q.Context(), bucket.Path)
	}

	lines := wire.Influx{Precision: form.Get("precision"), Now: r.cfg.Now()}
	decode := func(_ *tree.Context, body []byte) (*wire.Batch, error) { return lines.Decode(body) }
	switch batch, err := r.acceptHTTP(q, unsupported, decode); {
	case err != nil:
		refuseInflux(w, err)
	case batch.Rejected > lines.Texts: // Telegraf does not repeat a request after these words
		refuseInflux(w, model.Errorf(model.KindInvalid, "partial write: %s; dropped=%d", batch.Reason, batch.Rejected))
	default:
		if lines.Texts > 0 {
			w.Header().Set("Warning", fmt.Sprintf(`299 - "%d fields are texts, and were not stored"`, lines.Texts))
		}
		w.WriteHeader(http.StatusNoContent)
	}
}

// refuseInflux answers in the forms of both versions.
func refuseInflux(w http.ResponseWriter, err error) {
	status, _ := statusOf(err)
	w.Header().Set("Content-Type", mediaJSON)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"code": model.KindOf(err).String(), "message": err.Error(), "error": err.Error()})
}
