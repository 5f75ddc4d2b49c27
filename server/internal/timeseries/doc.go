// Package timeseries groups the modules that store past values and answer queries about them. It
// has no code. Each module imports only those before it, and earlier groups:
//
//   - buckets: Converts between native histograms and the bucket series that store them.
//   - droppedseries: Stores when a scrape target or a receiver has left series out, for the
//     warnings of queries.
//   - history: Recording policies, past values for users and consumers, copies and remote write.
//     history/archive reads the ring buffer into history.db, and history/replica copies that
//     between the members of a cluster. history/recent keeps a thinned copy of mounted live values
//     in memory, and saves it for a restart. A read also joins the series that earlier owners had.
//   - query: PromQL over history, and the Prometheus HTTP API. It indexes the tree by names of
//     variables, has owners aggregate, and names what a result lacks. query/lineage works out which
//     series of a result a missing input affects.
//   - receiver: Metrics pushed by remote write or OTLP: a context for each series, and its samples
//     in history.
package timeseries
