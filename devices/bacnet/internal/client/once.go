package client

// Once returns a copy that does not repeat a request that gets no answer.
func (c *Conn) Once() *Conn {
	once := *c
	once.noRetry = true
	return &once
}
