package cli

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"banyan/internal/rest"
	"banyan/model"
	"banyan/store/backup"
)

// Download saves the response of a route in a file. The file gets its name only after its length and
// digest have been verified.
func (client *Client) Download(ctx context.Context, op, route, name string, onProgress func(done, total int64)) error {
	return client.DownloadVerified(ctx, op, route, name, onProgress, func(_ *os.File, size int64, sum []byte, answer *http.Response) error {
		if answer.Header.Get("Repr-Digest") != "sha-256=:"+base64.StdEncoding.EncodeToString(sum)+":" || size != answer.ContentLength {
			return io.ErrUnexpectedEOF
		}
		return nil
	})
}

// DownloadVerified is Download with another check of the file, which has this size and SHA-256.
func (client *Client) DownloadVerified(ctx context.Context, op, route, name string, onProgress func(done, total int64),
	verify func(file *os.File, size int64, sum []byte, answer *http.Response) error,
) error {
	if err := client.Authenticate(ctx, false); err != nil {
		return LoginError(op, model.Address{}, err)
	}
	answer, err := client.fetch(ctx, route)
	if err == nil && answer.StatusCode == http.StatusUnauthorized {
		_ = answer.Body.Close()
		if err := client.Authenticate(ctx, true); err != nil {
			return LoginError(op, model.Address{}, err)
		}
		answer, err = client.fetch(ctx, route)
	}
	if err != nil {
		return client.Failure(ctx, op, model.Address{}, err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return decodeHTTPError(op, answer)
	}
	body := &progressReader{from: answer.Body, total: answer.ContentLength, onProgress: onProgress}
	err = backup.PutFile(name, func(file *os.File) error {
		sum := sha256.New()
		n, err := io.Copy(io.MultiWriter(file, sum), body)
		if err != nil {
			return err
		}
		return verify(file, n, sum.Sum(nil), answer)
	})
	if body.readErr != nil {
		return client.downloadError(ctx, op, body.readErr)
	}
	return ExplainFile(op, name, err)
}

// downloadError explains a download that ended early because of the connection, not the file.
func (client *Client) downloadError(ctx context.Context, op string, err error) error {
	switch {
	case errors.Is(context.Cause(ctx), ErrOverdue):
		return &model.Error{
			Kind: model.KindTimeout, Op: op, Detail: fmt.Sprintf("the download from %s did not finish within %s: nothing was saved", client.Target.What, client.Limit), Remedy: "give it more time with --timeout",
		}
	case ctx.Err() != nil:
		return &model.Error{Kind: model.KindCanceled, Op: op, Detail: "interrupted"}
	}
	return &model.Error{Kind: model.KindUnavailable, Op: op, Detail: "the connection to " + client.Target.What + " was lost: nothing was saved", Err: err, Remedy: "try again"}
}

// ExplainFile explains a failed download or file write.
func ExplainFile(op, name string, err error) error {
	var known *model.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &known):
		return err
	case errors.Is(err, io.ErrUnexpectedEOF):
		return &model.Error{Kind: model.KindUnavailable, Op: op, Detail: "the connection to the node was lost: nothing was saved", Remedy: "try again"}
	}
	return backup.RoomError(&model.Error{Kind: model.KindOf(err), Op: op, Detail: "writing " + name + " failed", Err: err}, op, err)
}

func (client *Client) fetch(ctx context.Context, route string) (*http.Response, error) {
	return client.sendHTTP(ctx, http.MethodGet, route, nil)
}

func (client *Client) sendHTTP(ctx context.Context, method, route string, body []byte) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, client.Target.URL+route, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+client.Bearer)
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	return client.HTTP.Do(request)
}

// decodeHTTPError decodes the error response of a route.
func decodeHTTPError(op string, answer *http.Response) error {
	var p rest.Problem
	raw, _ := io.ReadAll(io.LimitReader(answer.Body, 64<<10))
	e := &model.Error{Kind: model.KindInternal, Op: op, Detail: fmt.Sprintf("the node answered %s", answer.Status)}
	switch answer.StatusCode {
	case http.StatusUnauthorized:
		e.Kind = model.KindUnauthenticated
	case http.StatusForbidden:
		e.Kind = model.KindDenied
	case http.StatusNotFound:
		e.Kind = model.KindUnsupported
	}
	if json.Unmarshal(raw, &p) == nil && p.Detail != "" {
		e.Detail, e.Remedy = p.Detail, p.Remedy
		if answer.Request.Method == http.MethodPost { // its URL does not say what the error is about
			e.Path, _ = model.ParsePath(p.Path)
		}
		for kind := model.KindInternal; kind <= model.KindUnknownFate; kind++ {
			if kind.String() == string(p.Kind) {
				e.Kind = kind
			}
		}
	} else if text := strings.TrimSpace(string(raw)); e.Kind == model.KindDenied && text != "" && len(text) < 300 {
		e.Detail = text
	}
	return e
}

// progressReader reports the progress of a reader, and records its error.
type progressReader struct {
	from        io.Reader
	done, total int64
	onProgress  func(done, total int64)
	readErr     error
}

// Read implements io.Reader.
func (t *progressReader) Read(b []byte) (int, error) {
	n, err := t.from.Read(b)
	t.done += int64(n)
	t.onProgress(t.done, t.total)
	if err != nil && !errors.Is(err, io.EOF) {
		t.readErr = err
	}
	return n, err
}

// FetchRoute returns the response to a GET request.
func (c *Invocation) FetchRoute(ctx context.Context, op, route string, query url.Values) ([]byte, http.Header, error) {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer stop()
	return client.Exchange(ctx, op, http.MethodGet, route+"?"+query.Encode(), nil)
}

// Exchange makes a request to a plain HTTP route, and logs in again if the session has ended.
func (client *Client) Exchange(ctx context.Context, op, method, route string, body []byte) ([]byte, http.Header, error) {
	for renew := false; ; renew = true {
		if err := client.Authenticate(ctx, renew); err != nil {
			return nil, nil, LoginError(op, model.Address{}, err)
		}
		answer, err := client.sendHTTP(ctx, method, route, body)
		if err != nil {
			return nil, nil, client.Failure(ctx, op, model.Address{}, err)
		}
		var content []byte
		if answer.StatusCode != http.StatusOK {
			err = decodeHTTPError(op, answer)
		} else if content, err = io.ReadAll(answer.Body); err != nil {
			err = client.downloadError(ctx, op, err)
		}
		_ = answer.Body.Close()
		if renew || answer.StatusCode != http.StatusUnauthorized {
			return content, answer.Header, err
		}
	}
}
