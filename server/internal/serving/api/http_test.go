package api

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// slowBody sends a byte a second, so many of them.
type slowBody struct{ left int }

func (s *slowBody) Read(p []byte) (int, error) {
	s.left--
	if s.left < 0 {
		return 0, io.EOF
	}
	time.Sleep(time.Second)
	p[0] = ' '
	return 1, nil
}

// TestSlowBodyIsCutOff, while an answer may take its time.
func TestSlowBodyIsCutOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := newPipes()
		var read error
		server := &http.Server{Handler: limitBody(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, read = io.ReadAll(r.Body)
			if read == nil {
				time.Sleep(10 * time.Minute)
				read = r.Context().Err()
			}
		}))}
		go func() { _ = server.Serve(listener) }()
		client := &http.Client{Transport: &http.Transport{DialContext: listener.dial}}
		response, err := client.Post("http://node/", "", strings.NewReader("{}"))
		if err != nil || read != nil {
			t.Errorf("a quick request with a slow answer: %v, %v", err, read)
		} else {
			_ = response.Body.Close()
		}
		began := time.Now()
		response, err = client.Post("http://node/", "", &slowBody{300})
		if err == nil {
			_ = response.Body.Close()
		}
		if took := time.Since(began); read == nil || took > requestTimeout+5*time.Second {
			t.Errorf("a slow body: %v after %s", read, took)
		}
		client.CloseIdleConnections()
		if err := server.Close(); err != nil && !errors.Is(err, io.EOF) {
			t.Error(err)
		}
		time.Sleep(10 * time.Minute) // until the body has nothing left to send
	})
}
