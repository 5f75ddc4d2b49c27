// Package federation groups the modules that connect nodes, and those that send data or settings
// from one to another. It has no code. Each module imports only those before it, and earlier
// groups:
//
//   - backups: Scheduled and downloaded backups.
//   - links: Runs links, exports and mounts, and forwards requests over them. links/uptake tracks
//     which peers have learned this node's announced addresses.
//   - revocations: Keeps a restore from bringing back access that has ended.
//   - replication: Copies events from providers, and serves them to consumers.
//   - offsite: Sends encrypted backups to consumers, and stores those of providers.
//   - enrolment: Invitations, joining, and recovery of a lost node.
//   - linkadmin: The kinds link, export and mount, and the diagnosis of a link. Joins the previous
//     four into one module.
//   - withdrawal: Asks providers what they no longer export, and has each store of mounted data
//     hide it, or delete it after a purge.
//   - storedprofiles: Device profiles that are contexts rather than files.
//   - fleet: The inventory of nodes, and a reconciler that compares assignments with the mirrors of
//     sites and sends the difference as a batch. fleet/rollout and fleet/trial have the rules of staged
//     assignments, and fleet/sitetrial runs their trials at a site.
//   - upgrades: Rolls out signed releases to the sites in rings, and installs those that this node is offered.
package federation
