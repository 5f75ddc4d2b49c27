package alerts

import "banyan/server/internal/alerting/alerts/metrics"

// figures collects the module's Prometheus metrics.
func (s *Service) figures() metrics.Figures {
	f, e := metrics.Figures{Open: map[metrics.Class]int{}}, s.engine
	for _, a := range s.Open() {
		f.Open[metrics.Class{Severity: a.Severity, Active: a.Active, Unknown: a.Unknown}]++
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	f.Transitions = e.serial
	f.Watched = e.watched
	for _, d := range e.definitions {
		f.Failing += min(len(d.problem()), 1)
	}
	return f
}
