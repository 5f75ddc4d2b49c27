package rollup

// Estimate fills in what a rollup of release 0.2.0 lacks, as if its samples were evenly spread.
func (b *Bucket) Estimate() {
	b.Begin, b.Estimated = b.LastTime, true
	if b.Count == 0 {
		return
	}
	if !b.Holds {
		b.Last = b.Max
	}
	if b.Count > 1 || !b.Holds {
		b.Begin = b.Time
	}
	b.First = b.Min
	b.FirstTime = b.Begin
	b.ReadTime = b.LastTime
	b.Increase = b.Max - b.Min + Rise(b.Max, b.Last)
	b.hold(b.Sum/float64(b.Count), b.LastTime-b.Begin)
}
