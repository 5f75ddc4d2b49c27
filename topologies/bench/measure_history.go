package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"github.com/klauspost/compress/snappy"
	"github.com/prometheus/prometheus/prompb"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/structpb"
)

// Targets and sizes of P12. As with Prometheus, a request has one sample of each of a sender's series.
const (
	wantedSampleBytes = 2.5
	wantedYearRatio   = 3

	historySenders = 4
	senderSeries   = 2000
	historyScrapes = 240
	scrapeEvery    = 15 * time.Second
	historyRepeats = 15
	// The queries are repeated after other series have been added, in batches, up to this total.
	crowdSeries = 460_000
	crowdBatch  = 4000
)

var historyQueries = []string{`temperature{sensor="7"}`, `avg by (room) (temperature{room="3"})`, `sum by (room) (rate(temperature[5m]))`}

// storeResult is what was measured of a node or of Prometheus.
type storeResult struct {
	rate    float64
	cpu     time.Duration // for each sample
	queries [][]float64   // milliseconds, for each of historyQueries
	crowded [][]float64   // the same among crowdSeries
}

type historyResult struct {
	ours, prometheus storeResult
	sampleBytes      float64
	hour, year       []float64 // milliseconds
}

func measureHistory(ctx context.Context, o *options) (*historyResult, error) {
	r := &historyResult{}
	end := time.Now()
	requests, err := writeRequests(end)
	if err != nil {
		return nil, err
	}
	return r, inDirectory(func(dir string) error {
		if err := r.measureYear(ctx, dir, o); err != nil {
			return err
		}
		if err := r.measureNode(ctx, dir, o, requests, end); err != nil {
			return err
		}
		return r.measurePrometheus(ctx, dir, requests, end)
	})
}

// writeRequests returns for each sender the requests of an hour of sensors that move in tenths.
func writeRequests(end time.Time) ([][][]byte, error) {
	rng := rand.New(rand.NewPCG(1, 2))
	all := make([][][]byte, historySenders)
	for sender := range all {
		series := make([]prompb.TimeSeries, senderSeries)
		tenths := make([]int, senderSeries)
		for i := range series {
			n := sender*senderSeries + i
			series[i].Labels = []prompb.Label{{Name: "__name__", Value: "temperature"}, {Name: "room", Value: fmt.Sprint(n / 100)}, {Name: "sensor", Value: fmt.Sprint(n)}}
		}
		for scrape := range historyScrapes {
			at := end.Add(time.Duration(scrape-historyScrapes) * scrapeEvery).UnixMilli()
			for i := range series {
				tenths[i] += rng.IntN(5) - 2
				series[i].Samples = []prompb.Sample{{Timestamp: at, Value: float64(200+tenths[i]) / 10}}
			}
			encoded, err := (&prompb.WriteRequest{Timeseries: series}).Marshal()
			if err != nil {
				return nil, err
			}
			all[sender] = append(all[sender], snappy.Encode(nil, encoded))
		}
	}
	return all, nil
}

// metricsStore is the Prometheus HTTP API of a process.
type metricsStore struct {
	client     *http.Client
	url, token string
	pid        int
}

func storeOf(n *node) (s metricsStore, err error) {
	token, err := os.ReadFile(filepath.Join(n.dir, "token"))
	if err != nil {
		return s, err
	}
	s = metricsStore{url: "https://" + n.addresses.API, token: string(token), pid: n.pid()}
	s.client, err = httpClient(filepath.Join(n.dir, "ca.pem"))
	return s, err
}

// do sends a GET, or a remote write if there is a body, and returns the size of the answer.
func (s metricsStore) do(ctx context.Context, path string, body []byte) (int, error) {
	request, err := http.NewRequestWithContext(ctx, map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == nil], s.url+path, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header = http.Header{"Authorization": {"Bearer " + s.token}, "Accept-Encoding": {"identity"}}
	if body != nil {
		request.Header.Set("Content-Type", "application/x-protobuf")
		request.Header.Set("Content-Encoding", "snappy")
	}
	response, err := s.client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s: %s: %.200s", path, response.Status, answer)
	}
	return len(answer), err
}

// timed returns the milliseconds that each of several GETs took.
func (s metricsStore) timed(ctx context.Context, path string) (took []float64, err error) {
	for range historyRepeats {
		began := time.Now()
		if size, err := s.do(ctx, path, nil); err != nil {
			return nil, err
		} else if size < 1000 {
			return nil, fmt.Errorf("%s: the answer has only %d bytes", path, size)
		}
		took = append(took, time.Since(began).Seconds()*1000)
	}
	return took, nil
}

// measure writes the requests and queries them. The first of each sender creates its series, and is not timed.
func (s metricsStore) measure(ctx context.Context, requests [][][]byte, end time.Time, crowd func() error) (r storeResult, err error) {
	for _, list := range requests {
		if _, err := s.do(ctx, "/api/v1/write", list[0]); err != nil {
			return r, err
		}
	}
	before, err := cpu(s.pid)
	if err != nil {
		return r, err
	}
	began := time.Now()
	var senders errgroup.Group
	for _, list := range requests {
		senders.Go(func() (err error) {
			for i := 1; i < len(list) && err == nil; i++ {
				_, err = s.do(ctx, "/api/v1/write", list[i])
			}
			return err
		})
	}
	if err := senders.Wait(); err != nil {
		return r, err
	}
	const samples = historySenders * senderSeries * (historyScrapes - 1)
	r.rate = samples / time.Since(began).Seconds()
	time.Sleep(10 * time.Second) // compaction belongs to the cost of writing, and not to that of a query
	after, err := cpu(s.pid)
	r.cpu = (after - before) / samples
	if err == nil {
		r.queries, err = s.query(ctx, end)
	}
	if err == nil {
		err = crowd()
	}
	if err == nil {
		time.Sleep(10 * time.Second)
		r.crowded, err = s.query(ctx, end)
	}
	return r, err
}

// query times each of historyQueries over the hour before end.
func (s metricsStore) query(ctx context.Context, end time.Time) (all [][]float64, err error) {
	for i := 0; i < len(historyQueries) && err == nil; i++ {
		var took []float64
		took, err = s.timed(ctx, "/api/v1/query_range?"+url.Values{
			"query": {historyQueries[i]}, "start": {fmt.Sprint(end.Add(-time.Hour).Unix())}, "end": {fmt.Sprint(end.Unix())}, "step": {"30"},
		}.Encode())
		all = append(all, took)
	}
	return all, err
}

// crowdNode adds series as a site has them: variables of devices, 50 to a context.
func crowdNode(ctx context.Context, n *node) error {
	for i := historySenders * senderSeries; i < crowdSeries; i += crowdBatch {
		device := createEdit(fmt.Sprint("/devices/crowd-", i), "simulator", map[string]string{"points": fmt.Sprint(crowdBatch), "group_size": "50", "poll_interval": "1m"})
		if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{device}}); err != nil {
			return err
		}
	}
	for began := time.Now(); ; time.Sleep(time.Second) {
		if series, err := recordedSeries(ctx, n); err != nil || series >= crowdSeries-historySenders*senderSeries {
			return err
		} else if time.Since(began) > 3*time.Minute {
			return fmt.Errorf("only %.0f variables are recorded", series)
		}
	}
}

// crowd pushes series like those of crowdNode.
func (s metricsStore) crowd(ctx context.Context) error {
	series := make([]prompb.TimeSeries, crowdBatch)
	for first := historySenders * senderSeries; first < crowdSeries; first += crowdBatch {
		for i := range series {
			series[i].Labels = []prompb.Label{{Name: "__name__", Value: fmt.Sprintf("p%03d", i%50)}, {Name: "path", Value: fmt.Sprint("/devices/crowd-", first, "/group-", i/50)}}
			series[i].Samples = []prompb.Sample{{Timestamp: time.Now().UnixMilli()}}
		}
		encoded, err := (&prompb.WriteRequest{Timeseries: series}).Marshal()
		if err == nil {
			_, err = s.do(ctx, "/api/v1/write", snappy.Encode(nil, encoded))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *historyResult) measureNode(ctx context.Context, dir string, o *options, requests [][][]byte, end time.Time) error {
	n, err := startNode(ctx, dir, "receiver", o.profile)
	if err != nil {
		return err
	}
	defer n.stop()
	settled := time.Now().Add(time.Minute) // until then, a node keeps a large heap small at the cost of CPU time
	s, err := receiverOf(ctx, n)
	if err != nil {
		return err
	}

	r.ours, err = s.measure(ctx, requests, end, func() error {
		time.Sleep(time.Until(settled))
		return crowdNode(ctx, n)
	})
	return err
}

// receiverOf lets a node take remote writes.
func receiverOf(ctx context.Context, n *node) (s metricsStore, err error) {
	if _, err := n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{createEdit("/metrics/default", "metrics-receiver", nil)}}); err != nil {
		return s, err
	}
	s, err = storeOf(n)
	s.url += "/prometheus"
	return s, err
}

func (r *historyResult) measurePrometheus(ctx context.Context, dir string, requests [][][]byte, end time.Time) error {
	return withPrometheus(ctx, dir, func(s metricsStore) (err error) {
		r.prometheus, err = s.measure(ctx, requests, end, func() error { return s.crowd(ctx) })
		return err
	})
}

// withPrometheus runs a Prometheus server that accepts remote writes.
func withPrometheus(ctx context.Context, dir string, use func(metricsStore) error) error {
	address, err := freeAddress()
	if err != nil {
		return err
	}
	p, err := startProgram(io.Discard, "prometheus", "--config.file", os.DevNull, "--storage.tsdb.path", filepath.Join(dir, "prometheus"),
		"--web.listen-address", address, "--web.enable-remote-write-receiver")
	if err != nil {
		return err
	}
	defer p.stop()
	s := metricsStore{client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: historySenders}}, url: "http://" + address, pid: p.pid()}
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		if _, err := s.do(ctx, "/-/ready", nil); err == nil {
			break
		} else if time.Since(began) > time.Minute {
			return err
		}
	}
	return use(s)
}

// measureYear imports a year of one sensor, with a sample a minute and one every 10 s on the last
// day, each up to 20 ms late.
func (r *historyResult) measureYear(ctx context.Context, dir string, o *options) error {
	n, err := startNode(ctx, dir, "year", o.profile)
	if err != nil {
		return err
	}
	defer n.stop()
	s, err := storeOf(n)
	if err == nil {
		_, err = n.trees.Apply(ctx, &apiv1.ApplyRequest{Edits: []*apiv1.Edit{createEdit("/devices/sim", "simulator", map[string]string{"points": "1", "poll_interval": "1h"})}})
	}
	client := apiv1connect.NewHistoryServiceClient(s.client, s.url, bearerOf(s.token))
	q := &apiv1.ImportHistoryRequest{Address: "/devices/sim:setpoint"}
	rng := rand.New(rand.NewPCG(1, 2))
	tenths := 200
	samples := 0
	end := time.Now().Add(-time.Minute).UTC()
	for at, step := end.AddDate(-1, 0, 0), time.Minute; at.Before(end) && err == nil; at = at.Add(step) {
		if end.Sub(at) < 24*time.Hour {
			step = 10 * time.Second
		}
		samples, tenths = samples+1, tenths+rng.IntN(5)-2
		q.Samples = append(q.Samples, &apiv1.HistorySample{
			Time: at.Add(time.Duration(rng.IntN(20)) * time.Millisecond).Format(time.RFC3339Nano), Value: structpb.NewNumberValue(float64(tenths) / 10),
		})
		if len(q.Samples) == 20_000 || !at.Add(step).Before(end) {
			_, err = client.ImportHistory(ctx, q)
			q.Samples = nil
		}
	}
	const chart = "/api/v1/history/devices/sim:setpoint"
	if err == nil {
		r.hour, err = s.timed(ctx, chart)
	}
	if err == nil {
		r.year, err = s.timed(ctx, chart+"?step=24h&from="+end.AddDate(-1, 0, 0).Format(time.RFC3339))
	}
	if err != nil {
		return err
	}
	n.stop()
	file, err := os.Stat(filepath.Join(n.dir, "history.db"))
	if err == nil {
		r.sampleBytes = float64(file.Size()) / float64(samples)
	}
	return err
}

func (r *historyResult) report() {
	fmt.Printf("P12 remote write of %d series: %.0f samples/s at %d ns each, Prometheus %.0f/s at %d ns (%.2f of its rate; target: 1): %s\n",
		historySenders*senderSeries, r.ours.rate, r.ours.cpu.Nanoseconds(), r.prometheus.rate, r.prometheus.cpu.Nanoseconds(),
		r.ours.rate/r.prometheus.rate, verdictOf(r.ours.rate >= r.prometheus.rate))
	fmt.Printf("P12 a year of a decimal sensor: %.2f bytes a sample on disk (target: %.1f): %s\n", r.sampleBytes, wantedSampleBytes, verdictOf(r.sampleBytes <= wantedSampleBytes))
	fmt.Printf("P12 chart of a year by days: %.1f ms, of an hour: %.1f ms (%.2f times; target: %d): %s\n",
		median(r.year), median(r.hour), median(r.year)/median(r.hour), wantedYearRatio, verdictOf(median(r.year) <= wantedYearRatio*median(r.hour)))
	compare := func(among string, ours, theirs [][]float64) {
		for i, text := range historyQueries {
			fmt.Printf("P12 an hour of %s%s: %.1f ms, Prometheus %.1f ms (%.2f times; target: 1): %s\n",
				text, among, median(ours[i]), median(theirs[i]), median(ours[i])/median(theirs[i]), verdictOf(noSlower(ours[i], theirs[i])))
		}
	}
	compare("", r.ours.queries, r.prometheus.queries)
	compare(fmt.Sprintf(" among %d series", crowdSeries), r.ours.crowded, r.prometheus.crowded)
}
