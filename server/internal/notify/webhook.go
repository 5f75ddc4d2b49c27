package notify

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"banyan/yamlfile"
)

const mediaJSON = "application/json"

// webhook posts notifications in the format of a preset or a template.
type webhook struct {
	*endpoint
	preset      preset
	token, to   string
	key         []byte             // signs requests; may be nil
	template    *template.Template // replaces the preset's payload; may be nil
	contentType string
	isJSON      bool
}

func newWebhook(get settings) (*webhook, error) {
	name := get(settingPreset).Text()
	p, known := presets[name]
	if !known {
		return nil, invalid(settingPreset, yamlfile.DidYouMean(name, slices.Sorted(maps.Keys(presets))), "there is no preset %.40q", name)
	}
	w := &webhook{preset: p, token: get(settingToken).Text(), to: get(settingTo).Text(), contentType: mediaJSON}
	var err error
	if w.endpoint, err = newEndpoint(get, p.example); err != nil {
		return nil, err
	}
	if p.bearer {
		w.useBearer(get)
	}
	if p.prepare != nil {
		if err := p.prepare(w); err != nil {
			return nil, err
		}
	}
	if w.key, err = parseSigningKey(get(settingSigningKey).Text()); err != nil {
		return nil, err
	}
	if source := get(settingTemplate).Text(); source != "" {
		err = w.useTemplate(source, get(settingContentType).Text())
	}
	return w, err
}

// useTemplate chooses the escaping by the media type.
func (w *webhook) useTemplate(source, contentType string) error {
	media, parameters, err := mime.ParseMediaType(contentType)
	if err != nil || !strings.Contains(media, "/") {
		return invalid(settingContentType, "write it like application/json or text/plain", "%.60q is not a media type", contentType)
	}
	escape := escapeNothing
	switch {
	case strings.HasSuffix(media, "json"):
		escape, w.isJSON = escapeJSON, true
	case strings.HasSuffix(media, "xml"), strings.HasSuffix(media, "html"):
		escape = escapeMarkup
	case media == "application/x-www-form-urlencoded":
		escape = escapeForm
	}
	w.contentType = mime.FormatMediaType(media, parameters)
	w.template, err = parseTemplate(settingTemplate, source, escape)
	return err
}

// parseSigningKey accepts the whsec_ form of Standard Webhooks, and takes any other text as it is.
func parseSigningKey(text string) ([]byte, error) {
	encoded, prefixed := strings.CutPrefix(text, "whsec_")
	if !prefixed {
		return []byte(text), nil
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(key) == 0 {
		return nil, invalid(settingSigningKey, "copy the whole key, or use one without that prefix", "at character 7: expected base64 after whsec_")
	}
	return key, nil
}

func (w *webhook) payload(n *Notification, token string) ([]byte, error) {
	if w.template == nil {
		return marshal(w.preset.payload(n, token, w.to)), nil
	}
	body, err := execute(w.template, n)
	if err != nil || !w.isJSON {
		return []byte(body), err
	}
	if syntax := (*json.SyntaxError)(nil); errors.As(json.Unmarshal([]byte(body), new(json.RawMessage)), &syntax) {
		before := body[:min(int(syntax.Offset), len(body))]
		return nil, invalid(settingTemplate, `put text in quotes, like "{{.Title}}", or write {{json .Title}} without them; for another format set content_type`,
			"the result is not JSON at line %d, column %d: %v", strings.Count(before, "\n")+1, len(before)-strings.LastIndex(before, "\n")-1, syntax)
	}
	return []byte(body), nil
}

func (w *webhook) body(n *Notification) (string, error) {
	body, err := w.payload(n, masked)
	return string(body), err
}

func (w *webhook) send(ctx context.Context, n *Notification) (string, error) {
	body, err := w.payload(n, w.token)
	if err != nil {
		return "", &failure{text: err.Error(), permanent: true}
	}
	timestamp := strconv.FormatInt(time.Now().Unix(), 10)
	header := http.Header{"Content-Type": {w.contentType}, "Webhook-Id": {n.ID}, "Webhook-Timestamp": {timestamp}}
	if len(w.key) > 0 {
		header.Set("Webhook-Signature", sign(w.key, n.ID, timestamp, body))
	}
	return w.post(ctx, body, header)
}

// sign computes the symmetric signature of the Standard Webhooks specification.
func sign(key []byte, id, timestamp string, body []byte) string {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s.%s.%s", id, timestamp, body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
