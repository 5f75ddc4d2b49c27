package snmp

import (
	"context"
	"slices"
	"strings"
	"time"
)

const oidEntity oid = ".1.3.6.1.2.1.47.1.1.1.1" // entPhysicalEntry

// readChassis reads what ENTITY-MIB says about the device as a whole, in the order of nameplate.
func readChassis(ctx context.Context, s *session) (*[len(nameplate)]reading, error) {
	var search chassisSearch
	errs, err := s.walkColumns(ctx, []oid{oidEntity + ".5", oidEntity + ".4"}, "", &search)
	if err != nil {
		return nil, err
	}

	var fields [len(nameplate)]reading
	var list []oid
	switch index := search.result(); {
	case search.chassis == "" && errs != nil:
		for i := range fields {
			fields[i].form = broken
		}
	case index != "":
		for _, field := range nameplate {
			list = append(list, field.column+oid("."+index))
		}
	}
	if err := s.get(ctx, list, fields[:]); err != nil {
		return nil, err
	}
	return &fields, nil
}

// Values of entPhysicalClass. Those above classChassis are parts.
const (
	classChassis = 3
	classStack   = 11
)

// chassisSearch walks entPhysicalClass and entPhysicalContainedIn up to the first chassis.
type chassisSearch struct {
	chassis string
	roots   []string // the rows that nothing contains
	parts   []string // the rows that are known not to be a whole device
	seen    int
}

func (*chassisSearch) stamp(reading, time.Time) {}

func (c *chassisSearch) take(column int, index string, r reading) bool {
	switch {
	case c.chassis != "" || !r.numeric():
	case column == 0 && r.number == classChassis:
		c.chassis = strings.Clone(index)
	case column == 0 && r.number > classChassis && r.number != classStack:
		c.parts = append(c.parts, index)
	case column == 1 && r.number == 0:
		c.roots = append(c.roots, index)
	}
	c.seen++
	return c.chassis == "" && c.seen < maxRowsLimit
}

// result returns the index of the first chassis, or else of the one row that contains all others.
func (c *chassisSearch) result() string {
	if c.chassis == "" && len(c.roots) == 1 && !slices.Contains(c.parts, c.roots[0]) {
		return c.roots[0]
	}
	return c.chassis
}
