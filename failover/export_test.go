package failover

import "context"

// Resignations counts how often the running members have stepped down for a hung disk.
func Resignations(ctx context.Context, dir string) (count int) {
	_, reports, _ := askFrom(ctx, dir, nil)
	for _, r := range reports {
		if r != nil {
			count += r.Resigned
		}
	}
	return count
}

// Witnessed returns the highest commit that a member knows of, and the end of its log.
func Witnessed(ctx context.Context, dir string, member int) (witnessed, last uint64) {
	if _, reports, _ := askFrom(ctx, dir, nil); reports != nil && reports[member] != nil {
		return reports[member].Witnessed, reports[member].Last
	}
	return 0, 0
}
