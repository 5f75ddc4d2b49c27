package server

import "banyan/failover"

// committer is a failover.Committer that also knows whether a hung disk keeps it from confirming.
type committer interface {
	failover.Committer
	Stalled() error
}

// commitHealth adapts a committer to api.Health. A stalled committer counts as failed.
type commitHealth struct{ committer committer }

// Failed is as in api.Health.
func (h commitHealth) Failed() <-chan struct{} {
	if h.committer.Stalled() == nil {
		return h.committer.Failed()
	}
	closed := make(chan struct{})
	close(closed)
	return closed
}
