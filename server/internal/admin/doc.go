// Package admin groups the modules that manage a node, a site or a tenant as a whole, and so use
// most others. It has no code. Each module imports only those before it, and earlier groups:
//
//   - sites: Retires a site, and hands a device over to another node.
//   - tenants: Tenants, their users, probes and quotas, and their placement on workers.
//   - coverage: Where a failure would reach nobody, or lose settings or history.
//   - tunnels: Connections from a user above to a port of a device.
//   - support: The log, restarts, network tests and bundles, for administrators here or above.
//   - changes: What each change of settings has replaced, and its undo.
//   - leavers: The review and handover of what a user has saved before leaving.
//   - system: /system, root CA rotation, health checks and /metrics.
package admin
