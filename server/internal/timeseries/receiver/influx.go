package receiver

import (
	"cmp"
	"fmt"
	"net/http"

	"banyan/model"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

func (r *Receivers) influxWrite(w http.ResponseWriter, q *http.Request) {
	var unsupported error
	if !isPlainOrGzip(q) {
		unsupported = model.Errorf(model.KindUnsupported, "send line protocol plain or compressed with gzip")
	}

	// Most clients can set a bucket, but no parameter or header, so the bucket names the receiver.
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
	case batch.Rejected > lines.Texts+lines.Repeats: // Telegraf does not retry after "partial write"
		refuseInflux(w, model.Errorf(model.KindInvalid, "partial write: %s; dropped=%d", batch.Reason, batch.Rejected))
	default:
		if lines.Texts > 0 {
			w.Header().Set("Warning", fmt.Sprintf(`299 - "%d fields are texts, and were not stored"`, lines.Texts))
		}
		if lines.Repeats > 0 {
			w.Header().Add("Warning", fmt.Sprintf(`299 - "%d fields repeat the tags and the time of an earlier line, and were not stored"`, lines.Repeats))
		}
		w.WriteHeader(http.StatusNoContent)
	}
}

// refuseInflux writes an error in a form that clients of InfluxDB 1 and 2 both understand.
func refuseInflux(w http.ResponseWriter, err error) {
	status, _ := statusOf(err)
	answerInflux(w, status, map[string]string{"code": model.KindOf(err).String(), "message": err.Error(), "error": err.Error()})
}
