package endpoint

// lastWithoutIncidents is the last release whose nodes have no incidents.
const lastWithoutIncidents = "0.3.0"
