package history

import (
	"context"

	"banyan/access"
)

const (
	// About what a sample and a rollup take from reading to the encoded answer, in bytes.
	answerSampleBytes, answerRollupBytes = 400, 800
	// largePage is the size from which a page counts until it has been sent.
	largePage = 1 << 20
)

// fetchPage is Fetch for a page of the API. Reads take turns while memory is short, and none is refused.
// Those of mounted variables do not wait, since a silent owner would then hold up all others.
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
