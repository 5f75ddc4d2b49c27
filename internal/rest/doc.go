// Package rest serves the tree as a REST API with an OpenAPI document, for programs that use
// neither gRPC nor Banyan's JSON methods.
//
// It owns the URLs, the request and response bodies, error responses, server-sent events, and the
// OpenAPI document, which is generated from the handlers' types and other_routes.yaml. It does not
// check access or touch the tree: each operation is converted to the equivalent RPC and passed to
// the same handlers (Core), which decide what a caller may see.
//
// # Guarantees
//
// Every request below Prefix gets either a result or a problem document (RFC 9457). Absent and
// hidden resources give identical responses. An operation that is not listed in Routes is refused.
package rest
