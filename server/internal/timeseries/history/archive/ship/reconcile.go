package ship

// Reconcile compares the points of a series on two members. It returns the incoming points that are
// new, and the times of own points to remove.
//
// A gap with the code stopped is dropped if it directly follows a sample that only the other member
// has, because that member continued recording. isRemoved decides whether to remove an own point
// that the sender lacks.
func Reconcile(own, incoming []Point, stopped uint16, isGap, isRemoved func(Point) bool) (fresh []Point, obsolete []int64) {
	var previous Point
	from := 0 // the source of previous: -1 for own, 1 for incoming, 0 for both
	for len(own)+len(incoming) > 0 {
		var p Point
		side := 0
		switch {
		case len(incoming) == 0 || len(own) > 0 && own[0].Time < incoming[0].Time:
			p, own, side = own[0], own[1:], -1
		case len(own) == 0 || incoming[0].Time < own[0].Time:
			p = incoming[0]
			incoming = incoming[1:]
			side = 1
		default:
			if p = own[0]; isGap(p) && !isGap(incoming[0]) {
				obsolete = append(obsolete, p.Time)
				p = incoming[0]
				side = 1
			}
			own, incoming = own[1:], incoming[1:]
		}
		followsOtherSide := side != 0 && from == -side
		hides := p.Code == stopped && !isGap(previous) && followsOtherSide
		switch {
		case side < 0 && (hides || isRemoved(p)):
			obsolete = append(obsolete, p.Time)
		case !hides:
			previous, from = p, side
			if side > 0 {
				fresh = append(fresh, p)
			}
		}
	}
	return fresh, obsolete
}
