# Where the .proto sources lie and what they are checked for. They are kept
# under proto/ by their protobuf package (proto/banyan/link/v1/link.proto);
# the Go code made from them lies beside, in proto/linkv1.
version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
  except:
    # A link's streams carry the same frame in both directions, and several
    # methods answer with the same thing (a value, a revision). A wrapper per
    # method would be a type more to convert for each of them, and nothing won.
    - RPC_REQUEST_RESPONSE_UNIQUE
    - RPC_REQUEST_STANDARD_NAME
    - RPC_RESPONSE_STANDARD_NAME
  # An exception in one place is written beside the place, with its reason.
  disallow_comment_ignores: false
breaking:
  use:
    # The strictest set: WIRE_JSON would allow a method or a message to be deleted.
    - FILE
