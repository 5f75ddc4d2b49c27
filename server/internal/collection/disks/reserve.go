package disks

import (
	"math"

	"banyan/internal/condition"
	"banyan/model"
)

// defaultReserve is the share of its blocks that an ext file system keeps for root, unless it was tuned.
const defaultReserve = 0.05

// usableShare returns the share of a disk that its users can fill. It is less than 1 only for the SNMP
// agents whose used_percent counts the blocks that are reserved for root as free.
func usableShare(variable func(name string) model.Value, kind string) float64 {
	number := func(name string) float64 { return condition.NumberOf(variable(name)) }
	switch kind {
	case "snmp.watched_disks":
		used, size := number("used"), number("size")
		isOfSize := math.Abs(number(variableUsed)-100*used/size) <= 1 // other agents count as df does
		if share := (used + number("available")) / size; isOfSize && share > 0 && share < 1 {
			return share
		}
	case "snmp.storage":
		if variable("reserves").Bool() {
			return 1 - defaultReserve
		}
	}
	return 1
}
