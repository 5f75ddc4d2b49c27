package jsonapi

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/internal/net/httpclient"
	"banyan/internal/testing/porttest"
)

func TestFailuresOfAWrite(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/dropped":
			panic(http.ErrAbortHandler)
		case "/portal":
			_, _ = fmt.Fprint(w, "<html>")
		case "/moved":
			http.Redirect(w, r, "/portal", http.StatusTemporaryRedirect)
		case "/echo":
			http.Error(w, `"`+r.Header.Get("Authorization")+`"`, http.StatusUnauthorized)
		}
	}))
	defer server.Close()

	for url, want := range map[string]Error{
		server.URL + "/dropped":         {Unknown: true, General: true},
		server.URL + "/portal":          {Unknown: true, Text: "not the expected JSON"},
		server.URL + "/moved":           {Text: "redirects are not followed"},
		server.URL + "/echo":            {General: true, Text: `"Basic ***"`},
		"http://" + porttest.Reserve(t): {General: true, Text: "refused"},
	} {
		c := &Client{URL: url, HTTP: httpclient.New(httpclient.Config{})}
		c.UsePassword("user", "password")
		got := Failure(c.Do(t.Context(), http.MethodPost, "", 1, new(any)))
		if got.Unknown != want.Unknown || got.General != want.General || !strings.Contains(got.Text, want.Text) {
			t.Errorf("%s: got %+v, want %+v", url, got, want)
		}
	}
}

func TestEndlessListIsAnError(t *testing.T) {
	if items, err := Pages(func(int) ([]int, bool, error) { return []int{1}, true, nil }); err == nil {
		t.Errorf("got %d items", len(items))
	}
}
