package history

import (
	"context"

	"banyan/access"
)

const (
	// The approximate memory that a sample and a rollup take from reading to the encoded answer, in bytes.
	answerSampleBytes, answerRollupBytes = 400, 800
	// largePage is the size from which a page counts against the memory budget until it has been sent.
	largePage = 1 << 20
)

// fetchPage is Fetch for a page of the API. While memory is short, reads wait for each other, and none
// is refused. Reads of mounted variables do not wait, since an owner that does not answer would then
// hold up all others.
func (h *History) fetchPage(ctx context.Context, who access.Principal, q *Request, own bool) ([]Series, error) {
	if own {
		expected := int64(min(max(q.Limit, 0), MaxSamples)) * answerSampleBytes
		if err := h.pages.Reserve(ctx, expected); err != nil {
			return nil, err
		}
		defer h.pages.Release(expected)
	}

	series, err := h.Fetch(ctx, who, q)
	if err != nil {
		return nil, err
	}
	bytes := int64(len(series[0].Points)*answerSampleBytes + len(series[0].Buckets)*answerRollupBytes)
	if bytes >= largePage {
		h.pages.Grow(bytes)
		h.pages.ReleaseWhenSent(ctx, bytes)
	}
	return series, nil
}
