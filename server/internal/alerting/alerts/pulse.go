package alerts

import "context"

// Pulse returns once the engine has committed all that it has evaluated so far. It fails if the
// engine cannot commit, and does not return while the engine is stuck.
func (s *Service) Pulse(ctx context.Context) error {
	s.engine.lock()
	return s.engine.unlockAndFlush(ctx)
}
