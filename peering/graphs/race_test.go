//go:build race

package graphs

// everyday is the default number of walks. It is small because the race detector makes each ten times
// slower, and there is only one goroutine.
const everyday = 40
