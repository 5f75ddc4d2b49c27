package queues

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/net/httpclient"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/queues/fifo"

	"golang.org/x/net/http/httpguts"
)

// target holds the validated push settings of a queue.
type target struct {
	url     string // empty if the queue does not push
	header  http.Header
	key     []byte
	timeout time.Duration
	client  *http.Client
}

// newTarget validates push settings. It opens no connection.
func newTarget(get func(name string) model.Value) (*target, error) {
	t := &target{url: get(settingPushURL).Text(), key: []byte(get(settingPushSigningKey).Text()), timeout: get(settingPushTimeout).Duration()}
	address, err := url.Parse(t.url)
	isHTTP := err == nil && (address.Scheme == "http" || address.Scheme == "https")
	switch {
	case t.url == "":
	case !isHTTP || address.Hostname() == "" || strings.Contains(t.url, " "):
		return nil, invalid.Input("write it like https://app.example.com/jobs", "%s is not an http:// or https:// address", settingPushURL)
	case address.User != nil:
		return nil, invalid.Input("put an Authorization header into "+settingPushHeaders, "%s contains credentials, which every viewer of the queue could read", settingPushURL)
	}

	contentType := get(settingPushContentType).Text()
	if media, _, err := mime.ParseMediaType(contentType); err != nil || !strings.Contains(media, "/") || !httpguts.ValidHeaderFieldValue(contentType) {
		return nil, invalid.Input("write it like application/json", "%s is not a media type", settingPushContentType)
	}
	t.header = http.Header{"User-Agent": {"Banyan"}, "Content-Type": {contentType}}
	for i, line := range strings.Split(get(settingPushHeaders).Text(), "\n") {
		name, value, found := strings.Cut(line, ":")
		name = strings.TrimSpace(name)
		value = strings.TrimSpace(value)
		if name == "" && !found {
			continue
		}
		if !found || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return nil, invalid.Input("write one header a line, like X-Api-Key: abc123", "line %d of %s is not a header", i+1, settingPushHeaders)
		}
		t.header.Set(name, value)
	}
	if encoded, prefixed := strings.CutPrefix(string(t.key), "whsec_"); prefixed {
		var err error
		if t.key, err = base64.StdEncoding.DecodeString(encoded); err != nil || len(t.key) == 0 {
			return nil, invalid.Input("copy the whole key, or use one without that prefix", "%s needs base64 after whsec_", settingPushSigningKey)
		}
	}
	config, err := httpclient.TLS{CA: get(settingPushCA).Text()}.Config()
	if err != nil {
		return nil, invalid.Input("give the content of a PEM file", "%s contains no certificate", settingPushCA)
	}
	t.client = httpclient.New(httpclient.Config{TLS: config, KeepAlive: 30 * time.Second})
	return t, nil
}

// refusal is why a push failed.
type refusal struct {
	text string
	// outage means that the receiver accepts no messages at all for now.
	outage     bool
	retryAfter time.Duration
}

// post sends one message. The result is nil if the receiver accepted it.
func (t *target) post(ctx context.Context, queue string, m *fifo.Message, body string) *refusal {
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, t.url, strings.NewReader(body))
	if err != nil {
		return &refusal{text: "invalid address", outage: true}
	}

	maps.Copy(request.Header, t.header)
	t.addHeaders(request.Header, queue, m, body)
	response, err := t.client.Do(request)
	if err != nil {
		return &refusal{text: controller.Clip(httpclient.WithoutURL(err).Error(), maxReasonBytes), outage: !connected.Load()}
	}
	defer response.Body.Close()
	// The response may quote the message, which viewers must not see. It is read to reuse the connection.
	_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, 64<<10))
	if response.StatusCode/100 == 2 {
		return nil
	}

	r := &refusal{text: strings.TrimSpace(fmt.Sprintf("HTTP %d %s", response.StatusCode, http.StatusText(response.StatusCode)))}
	switch response.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable:
		r.outage = true
	}
	r.retryAfter = httpclient.RetryAfter(response.Header, time.Now())
	return r
}

// addHeaders adds the headers of a message, with those of the Standard Webhooks specification.
func (t *target) addHeaders(header http.Header, queue string, m *fifo.Message, body string) {
	// The time tells apart messages that got the same ID before and after a restore.
	id := fmt.Sprintf("%s-%d-%x", queue, m.ID, int64(m.Time))
	timestamp := strconv.FormatInt(time.Now().Unix(), 10)
	header.Set("Webhook-Id", id)
	header.Set("Webhook-Timestamp", timestamp)
	header.Set("Banyan-Message-Id", strconv.FormatUint(m.ID, 10))
	header.Set("Banyan-Attempt", strconv.FormatUint(uint64(m.Attempts), 10))
	if len(t.key) > 0 {
		mac := hmac.New(sha256.New, t.key)
		fmt.Fprintf(mac, "%s.%s.%s", id, timestamp, body)
		header.Set("Webhook-Signature", "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
}
