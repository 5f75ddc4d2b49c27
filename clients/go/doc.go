// Package banyan is a client of a node's REST API, for Go programs that do not want gRPC.
// client.gen.go is generated from the OpenAPI document (internal/rest/openapi.yaml); events.go adds
// authentication and the reading of server-sent events. The package does not import any of the node's
// code, so it can be copied elsewhere unchanged.
//
//	client, err := banyan.NewClientWithResponses("https://127.0.0.1:8443/api/v1", banyan.WithHTTPClient(trusting), banyan.WithRequestEditorFn(banyan.Token(token)))
//	answer, err := client.GetValueWithResponse(ctx, "/devices/local:cpu_percent")
package banyan
