// Package alerting groups the modules that find faults and tell people of them. It has no code.
// Each module imports only those before it, and earlier groups:
//
//   - checks: Decides which checks and overrides apply to each device and row, stores what they
//     learn and which parts they expect, and serves the /checks of the node and of each tenant.
//     checks/rule evaluates one.
//   - maintenance: Maintenance windows: their settings, what they cover, and the rights of their
//     authors. maintenance/schedule says when one is in effect.
//   - alerts: Evaluates definitions and checks, and lists the open alerts of all tiers. An alert is
//     a context, so mirrors and the request queue carry it. The state machine is alerts/lifecycle,
//     the list alerts/index and the API alerts/endpoint; alerts/series judges query results,
//     alerts/replay runs definitions and checks over the past, and alerts/drill holds test alerts.
//   - status: The worst status at or below a path, computed from the live tree and the open alerts.
//   - oncall: Rotas, their calendar feeds, and users' access to their own addresses. Tells notify
//     whom a rota stands for. The arithmetic is oncall/rota; auth/contact validates addresses.
//   - notify: Channels and routes. paging decides what each route sends, and why, without a clock
//     or storage; a queue in the store's records delivers it. message words notifications,
//     transport speaks the protocols, explanation says who was notified of an alert, pagerduty
//     reads acknowledgements back, and inbound receives from Alertmanager.
//   - devicealarms: Makes alerts of the alarms that devices detect themselves, and passes
//     acknowledgements back.
//   - mutenodes: Raises an alert for each node below that cannot store its own.
//   - senderalerts: Raises an alert for each sender that keeps losing data, or whose token expires.
//   - ruleapi: Serves Prometheus's API of rules and alerts, for Grafana.
package alerting
