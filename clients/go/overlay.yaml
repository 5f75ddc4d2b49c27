# What the Go generator is told otherwise than internal/rest/openapi.yaml says. It makes a page of code for each status that an operation may answer with, all
# of them with the same Problem: one for the rest is enough. And it would make a value a union of nameless types, where raw JSON is easier to use.
overlay: 1.0.0
info: {title: banyan for Go, version: 1.0.0}
actions:
  - target: $.paths.*.*.responses['400','401','403','404','409','412','413','415','422','428','429','500','502','503','504']
    remove: true
  - target: $.paths.*.*.responses
    update:
      default:
        description: A problem.
        content:
          application/problem+json:
            schema: {$ref: '#/components/schemas/Problem'}
  - target: $.components.schemas.Value.anyOf
    remove: true
  - target: $.components.schemas.Value
    update:
      x-go-type: json.RawMessage
