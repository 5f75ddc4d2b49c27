package alerting

// lastWithoutChecks is the last release whose nodes have no checks.
const lastWithoutChecks = "0.2.0"
