package server

import (
	"context"
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/serving/api"

	"connectrpc.com/connect"
)

// TestInfo checks that an unauthenticated client learns the node's identity, but nothing about its
// state.
func TestInfo(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	n.user("bob", rule("/devices", model.RightView))
	for name, test := range map[string]struct {
		token string
		all   bool
	}{
		"a stranger": {"", false}, "a token that has ended": {auth.SessionPrefix + "x", false}, "somebody who may not see the node": {n.login("bob", "correct horse"), false},
		"the administrator": {n.token, true},
	} {
		info, err := apiv1connect.NewNodeServiceClient(n.client, n.url(), connect.WithInterceptors(bearer(test.token))).Info(t.Context(), &apiv1.InfoRequest{})
		if err != nil || info.Name != "berlin" || info.Id != n.ID().String() {
			t.Fatalf("%s: %v, %v", name, info, err)
		}
		if all := info.Version != "" && info.Epoch != "" && info.ProcessId != 0; all != test.all {
			t.Errorf("%s gets %v", name, info)
		}
	}
}

// TestOldHTTP: a stream over HTTP/1.1 works, as through an old proxy.
func TestOldHTTP(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	old := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: n.roots, NextProtos: []string{"http/1.1"}}}}
	defer old.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	stream, err := apiv1connect.NewTreeServiceClient(old, n.url(), connect.WithInterceptors(bearer(n.token))).Watch(
		ctx, &apiv1.WatchRequest{Addresses: []string{"/users/admin:roles"}})
	if err != nil || !stream.Receive() {
		t.Fatal(err, stream.Err())
	}
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/roles/r"), Kind: controller.KindRole, Arguments: []model.Argument{
		{Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule("/x", model.RightView)})},
	}})
	n.must(setRequest("/users/admin", auth.SettingRoles, model.String("r")))
	if !stream.Receive() || stream.Msg().Readings[0].Value.GetStringValue() != "r" {
		t.Errorf("%v, %v", stream.Msg(), stream.Err())
	}
}

// TestLargeBodyIsRefused checks that an oversized body is refused before it is decoded.
func TestLargeBodyIsRefused(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	status, raw := n.post(apiv1connect.TreeServiceSetProcedure, n.token, `{"address":"/users/admin:roles","text":"`+strings.Repeat("x", api.MaxBodyBytes)+`"}`)
	if status == http.StatusOK || len(raw) > 4096 {
		t.Errorf("%d, %d bytes", status, len(raw))
	}
}
