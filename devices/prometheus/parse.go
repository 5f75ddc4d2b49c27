package prometheus

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"mime"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"banyan/internal/sys/memguard"
	"banyan/internal/text/charset"
	"banyan/internal/text/clip"
	"banyan/model"

	names "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/textparse"
)

const (
	textFormat        = "text/plain"
	openMetricsFormat = "application/openmetrics-text"
	protobufFormat    = "application/vnd.google.protobuf"
	maxErrorBytes     = 300
)

// sample is one line of a scrape.
type sample struct {
	name   string
	labels labels.Labels // the labels, without the metric name
	from   position
	bound  string // le or quantile as it was written; the parser turns 1 into 1.0

	// untouched is the sample before relabeling, if relabeling did not change its labels. The context is
	// named after those original labels, so that adding rules does not rename unaffected series.
	untouched *sample
}

// written returns the value of le or quantile as the target spelled it.
func (s *sample) written(label string) string {
	text := s.labels.Get(label)
	bound, err := strconv.ParseFloat(text, 64)
	if written, malformed := strconv.ParseFloat(s.bound, 64); cmp.Or(err, malformed) == nil && written == bound {
		return s.bound
	}
	return text
}

var writtenBound = regexp.MustCompile(`[{,] *(?:le|quantile)="([^"]*)"`)

// exposition is a parsed scrape before its samples are grouped. Metadata may stand anywhere, and twice.
type exposition struct {
	samples []sample
	values  []measurement // of each sample
	types   map[string]names.MetricType
	helps   map[string]string

	linewise bool    // it is in the text format, and no sample spans lines
	target   *target // set if the samples' labels override this target's; otherwise nil
}

// isText reports whether a content type is read as the text format.
func isText(contentType string) bool {
	format := mediaType(contentType)
	return format != openMetricsFormat && format != protobufFormat
}

func mediaType(contentType string) string {
	format, _, _ := mime.ParseMediaType(contentType)
	return format
}

// parse reads a scrape with Prometheus's parser for its content type. An unknown type is read as text.
func parse(body []byte, contentType string) (*exposition, error) {
	var e *exposition
	var err error
	if !isText(contentType) {
		e, err = parseAs(body, contentType)
	} else if err = largeScrapes.need(len(body)); err == nil {
		e, err = parseAs(tidy(body), textFormat)
		if err != nil && bytes.HasSuffix(bytes.TrimSpace(body), []byte("# EOF")) {
			e, err = parseAs(body, openMetricsFormat) // served under the wrong content type
		}
	}
	if errors.Is(err, memguard.ErrNoMemory) {
		return nil, err
	}
	if err != nil && bytes.HasPrefix(bytes.TrimSpace(body), []byte("<")) {
		return nil, model.Errorf(model.KindInvalid, "the response is a web page, not metrics: check the URL, and whether it needs a login")
	}
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "the response is not valid metrics: %s", clip.Prefix(withoutQuotes(err), maxErrorBytes))
	}
	return e, nil
}

var quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// withoutQuotes returns a parser's error without the input that it quotes. That belongs to a series,
// which may be hidden from a reader of last_error. A single character stays.
func withoutQuotes(err error) string {
	text, _, _ := strings.Cut(err.Error(), " while parsing: ")
	return quoted.ReplaceAllStringFunc(text, func(quote string) string {
		if len(quote) == len(`"<"`) || quote == `"\n"` {
			return quote
		}
		return "..."
	})
}

func parseAs(body []byte, contentType string) (*exposition, error) {
	parser, err := textparse.New(body, contentType, nil, textparse.ParserOptions{IgnoreNativeHistograms: true, EnableOpenMetrics2: true})
	if parser == nil {
		return nil, err
	}
	e := &exposition{types: map[string]names.MetricType{}, helps: map[string]string{}, linewise: contentType == textFormat}
	for {
		entry, err := parser.Next()
		switch {
		case errors.Is(err, io.EOF):
			return e, nil
		case err != nil:
			return nil, fmt.Errorf("after %d samples: %w", len(e.samples), err)
		case len(e.samples) > maxParts:
			return nil, errors.New("it has more than a million samples")
		case entry == textparse.EntryType:
			name, typ := parser.Type()
			e.types[string(name)] = typ
		case entry == textparse.EntryHelp:
			name, help := parser.Help()
			e.helps[string(name)] = strings.ToValidUTF8(string(help), "?")
		case entry == textparse.EntrySeries:
			if err := e.add(parser); err != nil {
				return nil, err
			}
		}
	}
}

func (e *exposition) add(parser textparse.Parser) error {
	if err := e.checkMemory(); err != nil {
		return err
	}
	var all labels.Labels
	parser.Labels(&all)
	written, milliseconds, value := parser.Series()
	s := sample{name: all.Get(names.MetricNameLabel), from: position(len(e.samples))}
	if all.Has(names.BucketLabel) || all.Has(names.QuantileLabel) {
		if m := writtenBound.FindSubmatch(written); m != nil {
			s.bound = string(m[1])
		}
	}
	if name, twice := all.HasDuplicateLabelNames(); twice {
		return fmt.Errorf("sample %d has the label %s twice", len(e.samples)+1, name)
	}
	if s.name == "" {
		return errors.New("a sample has no metric name")
	}
	s.labels = without(all, names.MetricNameLabel)

	m := measurement{value: value}
	if milliseconds != nil {
		m.at = timestamp(*milliseconds)
	}
	e.samples = append(e.samples, s)
	e.values = append(e.values, m)
	e.linewise = e.linewise && bytes.IndexByte(written, '\n') < 0
	return nil
}

// checkMemory fails if there is not enough memory for further samples.
func (e *exposition) checkMemory() error {
	if len(e.samples) == cap(e.samples) { // the next one copies the list
		if err := largeScrapes.need(len(e.samples) * sampleBytes); err != nil {
			return err
		}
	}
	return largeScrapes.step(len(e.samples))
}

// without drops one label. Unlike labels.Builder it keeps labels whose value is empty, which are part
// of a context's name.
func without(all labels.Labels, name string) labels.Labels {
	if !all.Has(name) {
		return all
	}

	rest := labels.NewScratchBuilder(all.Len())
	all.Range(func(l labels.Label) {
		if l.Name != name {
			rest.Add(l.Name, l.Value)
		}
	})
	return rest.Labels()
}

// tidy repairs mistakes of hand-written exporters that do not affect any value: a byte order mark, CRLF,
// indentation, and malformed metadata, for which the parser would reject the whole scrape.
func tidy(body []byte) []byte {
	clean := make([]byte, 0, len(body)+1)
	for line := range bytes.Lines(charset.WithoutMark(body)) {
		if line = trimLine(line); len(line) > 0 && line[0] == '#' {
			line = []byte(metadata(string(line[1:])))
		}
		clean = append(append(clean, line...), '\n')
	}
	return clean
}

// metadata rewrites a comment as a well-formed HELP or TYPE line. It returns "" for other comments.
func metadata(comment string) string {
	words := strings.Fields(strings.ToValidUTF8(comment, "?"))
	if len(words) < 3 || !strings.HasPrefix(words[1], `"`) && !names.LegacyValidation.IsValidMetricName(words[1]) {
		return ""
	}
	last := len(words) - 1
	switch typ := strings.ToLower(words[last]); {
	case words[0] == "HELP":
		return "# " + strings.Join(words, " ")
	case words[0] != "TYPE":
	case slices.Contains([]string{"counter", "gauge", "histogram", "summary"}, typ):
		return "# " + strings.Join(words[:last], " ") + " " + typ
	case typ == "gaugehistogram" || typ == "gauge_histogram":
		return "# " + strings.Join(words[:last], " ") + " histogram"
	}
	return ""
}
