// Package reporting groups the modules that present data. It has no code. Each module imports only
// those before it, and earlier groups:
//
//   - meterscope: Which contexts a declaration of a meter type selects, for reports and sites.
//   - reports: Tables over the tree, reports, their schedules, and their stored runs in the store's
//     records. reports/tally has the arithmetic and reports/document the file formats.
//   - dashboards: Validates stored dashboards and site plans. The console reads their values, with
//     the viewer's rights.
//   - displays: Pairs wall displays, which show dashboards without a user signing in.
//   - statuspages: Public status pages, with the availability that reports computes.
package reporting
