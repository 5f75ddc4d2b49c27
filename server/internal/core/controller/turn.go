package controller

// Turn is a mutex that may be held during a request to another node. A goroutine that waits for a sync.Mutex
// stops virtual time, so that such a request would never time out in a test.
type Turn chan struct{}

// NewTurn returns one that is free.
func NewTurn() Turn { return make(Turn, 1) }

// Lock waits until it is free, and takes it.
func (t Turn) Lock() { t <- struct{}{} }

// Unlock frees it.
func (t Turn) Unlock() { <-t }
