package prometheus

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/sys/memguard"
	"banyan/model"

	"github.com/klauspost/compress/gzip"
)

// What the driver accepts. Client libraries switch to OpenMetrics or to UTF-8 names as soon as those
// are mentioned, which renames metrics, so each is asked for only when it is needed.
const (
	acceptText = "text/plain;version=0.0.4,*/*;q=0.1"
	acceptUTF8 = "text/plain;version=1.0.0;escaping=allow-utf-8,text/plain;version=0.0.4;q=0.5,*/*;q=0.1"
	acceptRest = openMetricsFormat + ";version=1.0.0;escaping=allow-utf-8," +
		protobufFormat + ";proto=io.prometheus.client.MetricFamily;encoding=delimited;q=0.5"

	maxRedirects = 5
)

// buffers is the memory that one poll needs. Devices share it, since each is idle most of the time.
type buffers struct {
	body   bytes.Buffer
	text   []byte // the body without its values
	values []measurement
	unzip  gzip.Reader // faster than the one of net/http
}

var bufferPool = sync.Pool{New: func() any { return &buffers{} }}

// maxPooledBytes keeps one huge scrape from holding its memory for as long as others reuse it.
const maxPooledBytes = 8 << 20

func (b *buffers) release() {
	if b.body.Cap() <= maxPooledBytes {
		b.body.Reset()
		bufferPool.Put(b)
	}
}

// read takes the body of a response, up to one byte more than maxBody once it is decompressed.
func (b *buffers) read(ctx context.Context, response *http.Response) error {
	from := io.Reader(response.Body)
	if strings.EqualFold(response.Header.Get("Content-Encoding"), "gzip") {
		if err := b.unzip.Reset(from); errors.Is(err, io.EOF) { // the body is empty
			return nil
		} else if err != nil {
			return err
		}
		from = &b.unzip
	}

	for b.body.Len() <= maxBody {
		if b.body.Available() == 0 {
			if err := b.grow(ctx); err != nil {
				return err
			}
		}
		free := b.body.AvailableBuffer()
		n, err := from.Read(free[:cap(free)])
		b.body.Write(free[:n])
		if err == io.EOF { // not errors.Is: a wrapped EOF means that the connection broke
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// grow doubles the capacity of the body, if that fits into memory.
func (b *buffers) grow(ctx context.Context) error {
	size := max(2*b.body.Cap(), 4<<10)
	if size >= maxBody {
		size = maxBody + 1 // the byte that shows a body to be too long must not cost another copy
	}
	return largeScrapes.withReservation(ctx, int64(size), func() error {
		if err := largeScrapes.need(b.body.Len()); err != nil { // the old copy is garbage by the time the rest is filled
			return err
		}
		b.body = *bytes.NewBuffer(append(make([]byte, 0, size), b.body.Bytes()...))
		return nil
	})
}

// scrape fetches and parses the metrics, and returns their size in bytes.
func (d *device) scrape(ctx context.Context, b *buffers) (*scraped, int64, error) {
	response, err := d.get(ctx, d.accept)
	if err == nil && response.StatusCode == http.StatusNotAcceptable {
		_ = response.Body.Close()
		response, err = d.get(ctx, acceptRest)
	}
	if err != nil {
		return nil, 0, err
	}
	defer func() { _ = response.Body.Close() }()
	switch {
	case response.StatusCode/100 == 3:
		return nil, 0, model.Errorf(model.KindInvalid, "the server answers %s and points to another server, or in a circle; set url to the final address", response.Status)
	case response.StatusCode != http.StatusOK:
		return nil, 0, model.Errorf(model.KindInvalid, "the server answers %s", response.Status)
	}
	err = b.read(ctx, response)
	body := b.body.Bytes()
	switch {
	case errors.Is(err, memguard.ErrNoMemory):
		return nil, 0, err
	case err != nil:
		return nil, 0, devices.NetworkError("reading the metrics", err)
	case len(body) > maxBody:
		return nil, 0, model.Errorf(model.KindExhausted, "the metrics are longer than %d bytes; have the server send fewer", maxBody)
	case bytes.Count(body, []byte{'\n'})+bytes.Count(body, []byte{'='}) > maxParts:
		return nil, 0, model.Errorf(model.KindExhausted, "the metrics have more than %d lines and labels; have the server send fewer", maxParts)
	}
	all, err := d.decode(ctx, b, response.Header.Get("Content-Type"))
	if err != nil {
		return nil, 0, err
	}
	if !d.honorTimestamps {
		for i := range all.values {
			all.values[i].at = 0
		}
	}
	return all, int64(len(body)), nil
}

func (d *device) get(ctx context.Context, accept string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, d.url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", accept)
	request.Header.Set("Accept-Encoding", "gzip")
	if deadline, limited := ctx.Deadline(); limited {
		// Exporters that probe a target give up at this timeout. The margin leaves time for their
		// response to arrive.
		left := time.Until(deadline)
		left = max(left-min(left/10, 250*time.Millisecond), time.Millisecond)
		request.Header.Set("X-Prometheus-Scrape-Timeout-Seconds", strconv.FormatFloat(left.Seconds(), 'f', 3, 64))
	}
	switch {
	case d.token != "":
		request.Header.Set("Authorization", "Bearer "+d.token)
	case d.user != "":
		request.SetBasicAuth(d.user, d.password)
	}
	response, err := d.client.Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err // without the URL, whose query may hold a token
	}
	return response, devices.NetworkError("scraping "+request.URL.Host, err)
}

// followRedirect follows a redirect within the target, or from HTTP to HTTPS on its host's standard
// port. Credentials therefore reach no other server.
func followRedirect(next *http.Request, via []*http.Request) error {
	from, to := via[len(via)-1].URL, next.URL
	same := to.Scheme == from.Scheme && strings.EqualFold(to.Host, from.Host)
	upgrade := from.Scheme == "http" && to.Scheme == "https" && strings.EqualFold(to.Host, from.Hostname())
	if len(via) > maxRedirects || !same && !upgrade {
		return http.ErrUseLastResponse
	}
	return nil
}
