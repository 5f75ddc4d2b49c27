package main

import (
	"context"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"banyan/cmd/banyan/internal/admin"
	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/structpb"
)

// A member that lost its data still sees its former self in the status, but the removal that its
// last attempt began ends before it asks again. The first start retries conflicts only.
func TestBootstrapGoesOnWhenItsRemovalHasJustEnded(t *testing.T) {
	t.Parallel()
	members, err := structpb.NewValue(map[string]any{
		"columns": []any{map[string]any{"name": "member", "type": "string"}}, "rows": []any{[]any{"a"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	removals, routes := make(chan string, 1), http.NewServeMux()
	const login, call = apiv1connect.SessionServiceLoginProcedure, apiv1connect.TreeServiceCallProcedure
	routes.Handle(login, connect.NewUnaryHandlerSimple(login, func(context.Context, *apiv1.LoginRequest) (*apiv1.LoginResponse, error) {
		return &apiv1.LoginResponse{Token: "session"}, nil
	}))
	routes.Handle(call, connect.NewUnaryHandlerSimple(call, func(_ context.Context, q *apiv1.CallRequest) (*apiv1.CallResponse, error) {
		if q.GetFunction() == "cluster_status" {
			return &apiv1.CallResponse{Results: []*apiv1.Result{{Name: "members", Type: "table", Value: members}}}, nil
		}
		removals <- q.GetFunction() + " " + q.GetTexts()["member"]
		return nil, connect.NewError(connect.CodeNotFound, errors.New(`the cluster has no member "a"`))
	}))
	cluster := httptest.NewTLSServer(routes)
	defer cluster.Close()
	b := &admin.Bootstrap{Invocation: &cli.Invocation{}}
	b.Cluster.Member, b.Cluster.URL, b.Cluster.CAFile = "a", cluster.URL, filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(b.Cluster.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cluster.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := b.InviteSelf(t.Context()); model.KindOf(err) != model.KindConflict {
		t.Errorf("got %v, want a conflict", err)
	}
	if len(removals) != 1 || <-removals != "cluster_remove a" {
		t.Error("the former member's removal was not requested")
	}
}
