// Package workflows groups the modules that act on alerts and values, or pass them to other
// systems. It has no code. Each module imports only those before it, and earlier groups:
//
//   - incidents: Groups alerts under one owner, with one timeline. incidents/timeline is the state
//     machine, incidents/index lists the incidents of all tiers, incidents/keeper is the only
//     writer, and incidents/endpoint serves the API. incidents/policy groups alerts, and
//     incidents/review makes the post-incident review.
//   - desks: One ticket for each incident at a service desk. desks/ticketsync claims, creates and
//     reconciles tickets, and desks/preset speaks to each product.
//   - models: Computes variables from others, one goroutine per model. The language is
//     models/formula.
//   - tasks: Triggers, retries and the log of runs, in the store's records. tasks/script runs each
//     attempt in a child process that asks the node for everything through a pipe.
//   - queues: Message queues in the store's records. One goroutine per queue commits concurrent
//     calls together; the state machine is queues/fifo.
//   - sinks: Sends events, alerts and history to other systems from a stored position, and sets
//     aside what they refuse. sinks/destination has the writers for PostgreSQL, Kafka, NATS and
//     Parquet.
package workflows
