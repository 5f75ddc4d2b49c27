package server

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"

	"golang.org/x/time/rate"
)

// BenchmarkGet is what reading one value costs the node by REST and by the JSON method, without the network.
func BenchmarkGet(b *testing.B) {
	dir := filepath.Join(b.TempDir(), "node")
	if _, err := Init(b.Context(), dir, "berlin", nil); err != nil {
		b.Fatal(err)
	}
	cfg := testConfig(dir)
	n, err := New(b.Context(), cfg)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = n.Close() })
	token, key := auth.DrawToken(auth.SessionPrefix)
	user, _ := auth.EnabledUser(n.tree, AdminName)
	n.auth.Sessions.ByHash[key] = &auth.Session{ID: "x", User: user.ID, Name: AdminName, Hash: key, Expires: n.cfg.Now().Add(auth.SessionLifetime), Used: n.cfg.Now()}
	handler := n.api.Routes()
	n.auth.Limits.Changes.Store(0) // no limit: an allowance that was never looked up is as of then
	n.auth.Sessions.ByHash[key].Allowed.Rate = rate.NewLimiter(rate.Inf, 0)
	for name, request := range map[string]func() *http.Request{
		"REST": func() *http.Request {
			return httptest.NewRequest(http.MethodGet, "/api/v1/values/system:"+controller.SettingHosts, nil)
		},
		"JSON": func() *http.Request {
			r := httptest.NewRequest(http.MethodPost, "/banyan.api.v1.TreeService/Get", strings.NewReader(`{"address":"/system:`+controller.SettingHosts+`"}`))
			r.Header.Set("Content-Type", "application/json")
			return r
		},
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				r, w := request(), httptest.NewRecorder()
				r.Header.Set("Authorization", "Bearer "+token)
				handler.ServeHTTP(w, r)
				if w.Code != http.StatusOK {
					b.Fatal(w.Code, w.Body)
				}
			}
		})
	}
}
