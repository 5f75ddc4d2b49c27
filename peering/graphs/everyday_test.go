//go:build !race

package graphs

// everyday is the default number of walks.
const everyday = 2_000
