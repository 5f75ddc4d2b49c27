package snmp

import (
	"context"
	"slices"
	"strings"
	"time"
)

const oidEntity oid = ".1.3.6.1.2.1.47.1.1.1.1" // entPhysicalEntry

// readChassis reads the model, serial number and software version of the whole device from
// ENTITY-MIB, in the order of nameplate.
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

// Values of entPhysicalClass. Those above classChassis, except classStack, are components.
const (
	classChassis = 3
	classStack   = 11
)

// chassisSearch is a collector that walks entPhysicalClass (column 0) and entPhysicalContainedIn
// (column 1) until it finds the first chassis.
type chassisSearch struct {
	chassis string   // index of the first chassis; empty until it is found
	roots   []string // indexes of the rows that are not contained in another
	parts   []string // indexes of the rows that are known to be components
	seen    int      // number of objects received
}

func (*chassisSearch) stamp(reading, time.Time) {}

func (c *chassisSearch) collect(column int, index string, r reading) bool {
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
