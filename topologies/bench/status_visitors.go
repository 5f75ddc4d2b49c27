package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// visits is what the visitors of a status page have done in all phases so far.
type visits struct {
	Served, Failed int64
	Took           time.Duration
}

// startVisitors runs the visitors at the lowest priority. Real visitors use other machines, so the
// CPU time for sending requests must not be taken from the node.
func startVisitors(url string) (*process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return startProgram(os.Stderr, "chrt", "--idle", "0", self, "-role", "visitors", "-address", url)
}

// runVisitors sends the requests of one phase for each input line, on schedule however slow the
// answers are, and reports the totals.
func runVisitors(o *options) error {
	var total visits
	commands := bufio.NewScanner(os.Stdin)
	for commands.Scan() {
		var visitors sync.WaitGroup
		var served atomic.Int64
		began := time.Now()
		count := int64(statusPhase.Seconds() * statusRate)
		for i := range count {
			time.Sleep(time.Until(began.Add(time.Duration(i) * time.Second / statusRate)))
			visitors.Go(func() {
				if fetchesPage(o.address, fmt.Sprint("198.51.100.", i%statusVisitors)) {
					served.Add(1)
				}
			})
		}
		visitors.Wait()

		total.Served += served.Load()
		total.Failed += count - served.Load()
		total.Took += time.Since(began)
		if err := json.NewEncoder(os.Stdout).Encode(total); err != nil {
			return err
		}
	}
	return commands.Err()
}

func fetchesPage(url, visitor string) bool {
	request, err := http.NewRequestWithContext(context.Background(), http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	request.Header.Set("X-Forwarded-For", visitor)
	request.Header.Set("Accept-Encoding", "gzip") // Setting this explicitly disables automatic decompression.
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return err == nil && response.StatusCode == http.StatusOK
}
