package targets

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"banyan/devices"
	"banyan/internal/net/capool"
	"banyan/internal/net/httpclient"
	"banyan/internal/prometheus/promtargets"
	"banyan/server/internal/core/controller"
)

// Limits of one reading. All files together have at most promtargets.MaxBytes.
const (
	maxFiles     = 1000
	fetchTimeout = 30 * time.Second
)

// discovery is one reading of all sources of a list. One that fails holds up no other.
type discovery struct {
	groups       []promtargets.Group
	failures     []string
	files, bytes int // read so far
}

func discover(ctx context.Context, s devices.Settings) *discovery {
	d := &discovery{}
	static, err := staticGroups(s)
	d.add(static, nil, err)

	for _, pattern := range controller.SplitList(s["files"].Text()) {
		if err := d.addFiles(pattern); err != nil {
			d.failures = append(d.failures, err.Error())
		}
	}

	urls := urlsOf(s)
	for i, address := range urls {
		groups, err := fetch(ctx, s, address)
		if err != nil && len(urls) > 1 {
			err = fmt.Errorf("URL %d: %w", i+1, err) // its query may hold a token
		}
		d.add(groups, map[string]string{"__meta_url": address}, err)
	}
	return d
}

func (d *discovery) add(groups []promtargets.Group, meta map[string]string, err error) {
	if err != nil {
		d.failures = append(d.failures, err.Error())
		return
	}
	for _, g := range groups {
		g.Meta = meta
		d.groups = append(d.groups, g)
	}
}

// addFiles reads the files of a pattern. It is an error if there are none, because an unmounted
// volume or a cluster member without the files must not remove every device.
func (d *discovery) addFiles(pattern string) error {
	folder, before := filepath.Dir(pattern), d.files
	entries, err := os.ReadDir(folder) // filepath.Glob would hide this error
	if err != nil {
		return err
	}

	for _, entry := range entries {
		name := filepath.Join(folder, entry.Name())
		if matches, _ := filepath.Match(pattern, name); !matches {
			continue
		}
		d.files++
		if d.files > maxFiles {
			return fmt.Errorf("more than %d files match", maxFiles)
		}

		var groups []promtargets.Group
		source, err := loadFile(name, promtargets.MaxBytes-d.bytes)
		if err == nil {
			d.bytes += len(source)
			groups, err = promtargets.ParserOf(pattern)(name, source)
		}
		d.add(groups, map[string]string{"__meta_filepath": name}, err)
	}

	if d.files == before {
		return fmt.Errorf("no file matches %s; a file with [] lists no targets", pattern)
	}
	return nil
}

func loadFile(name string, maxBytes int) ([]byte, error) {
	file, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a pipe must not block
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	source, err := io.ReadAll(io.LimitReader(file, int64(maxBytes)+1))
	if len(source) > maxBytes {
		return nil, fmt.Errorf("with %s the files have more than %d bytes", name, promtargets.MaxBytes)
	}
	return source, err
}

func sourceTLS(s devices.Settings) (*tls.Config, error) {
	roots, err := capool.Parse("source_ca", s["source_ca"].Text())
	if err != nil {
		return nil, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}, nil
}

// fetch asks an HTTP service discovery. It follows no redirect, and obeys the allow-list in ctx.
func fetch(ctx context.Context, s devices.Settings, address string) ([]promtargets.Group, error) {
	config, err := sourceTLS(s)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, httpclient.WithoutURL(err)
	}
	request.Header.Set("Accept", "application/json")
	request.Header.Set("X-Prometheus-Refresh-Interval-Seconds", strconv.FormatFloat(s["refresh_interval"].Duration().Seconds(), 'f', -1, 64))
	switch token := s["source_token"].Text(); {
	case strings.Contains(token, " "):
		request.Header.Set("Authorization", token)
	case token != "":
		request.Header.Set("Authorization", "Bearer "+token)
	case s["source_user"].Text() != "":
		request.SetBasicAuth(s["source_user"].Text(), s["source_password"].Text())
	}
	response, err := httpclient.New(httpclient.Config{TLS: config, Proxy: httpclient.Direct, Timeout: fetchTimeout}).Do(request)
	if err != nil {
		return nil, httpclient.WithoutURL(err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server answers %d %s", response.StatusCode, http.StatusText(response.StatusCode))
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, promtargets.MaxBytes+1))
	if err != nil {
		return nil, fmt.Errorf("reading the reply: %w", err)
	}
	return promtargets.ParseJSON("reply", body)
}
