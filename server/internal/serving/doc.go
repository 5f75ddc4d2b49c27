// Package serving groups the modules that clients connect to. It has no code. Each module imports
// only those before it, and earlier groups:
//
//   - acme: Orders and renews the API's certificate.
//   - proxies: Finds the client's address behind trusted reverse proxies.
//   - signin: Sign-in through OpenID Connect providers and LDAP directories, whose groups map to
//     roles.
//   - browser: Session cookies, sign-in tickets, and the one live connection of a console tab.
//   - health: The gRPC health service and the build_info metric.
//   - api: The API listener: gRPC, JSON, REST, and the routes of modules.
//   - catalog: Finding contexts, listing kinds, the move service and reading spreadsheets.
//   - broker: The driver of the MQTT broker: sign-in, rights on topics, and the tree as topics.
//     broker/engine runs connections, with the codec in broker/packet, the state in broker/sessions
//     and its storage in broker/journal; devices/mqtt maps device messages.
package serving
