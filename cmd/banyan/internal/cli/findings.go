package cli

// FindingJSON is the outcome of a health check or of a step of a diagnosis, as --json shows it.
type FindingJSON struct {
	Check  string `json:"check"`
	State  string `json:"state"`
	Detail string `json:"detail"`
	Remedy string `json:"remedy,omitempty"`
}
