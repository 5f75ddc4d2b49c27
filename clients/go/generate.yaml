# How the Go client is made from internal/rest/openapi.yaml; see tools/generate.
package: banyan
generate:
  models: true
  client: true
output-options:
  overlay:
    path: clients/go/overlay.yaml
