// Package api serves gRPC, JSON, REST and the HTTP routes of modules, each behind its access
// requirement. It does not execute requests; the router does.
package api
