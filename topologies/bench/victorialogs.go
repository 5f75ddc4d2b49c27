package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

var errNoVictoriaLogs = errors.New("victoria-logs is not on PATH")

func (r *logsResult) loadVictoriaLogs(ctx context.Context, dir, text string) (v loadedLogs, err error) {
	program, err := exec.LookPath("victoria-logs")
	if err != nil {
		if program, err = exec.LookPath("victoria-logs-prod"); err != nil { // its name in release archives
			return v, errNoVictoriaLogs
		}
	}
	api, err := freeAddress()
	syslog, syslogErr := freeAddress()
	if err := errors.Join(err, syslogErr); err != nil {
		return v, err
	}
	data := filepath.Join(dir, "victorialogs")
	// By default each process ID begins a stream, and these lines would make millions of them.
	p, err := startProgram(io.Discard, program, "-storageDataPath", data, "-httpListenAddr", api, "-syslog.listenAddr.tcp", syslog,
		"-syslog.streamFields.tcp", `["hostname","app_name"]`)
	if err != nil {
		return v, err
	}
	defer p.stop()
	if err := errors.Join(awaitListening(api), awaitListening(syslog)); err != nil {
		return v, err
	}
	began := time.Now()
	if err := sendFile(text, syslog); err != nil {
		return v, err
	}
	for stored := uint64(0); stored < uint64(r.lines); time.Sleep(100 * time.Millisecond) {
		if _, stored, err = askVictoriaLogs(ctx, api, "* | stats count() n"); err != nil || time.Since(began) > logsWithin {
			return v, errors.Join(err, fmt.Errorf("%d lines were stored", stored))
		}
		v.stored = time.Since(began)
	}
	v.indexed = v.stored
	v.cpu, _ = cpu(p.cmd.Process.Pid)

	timed := func(query string, want uint64) []float64 {
		seconds, failed := timeRuns(3, func() error {
			rows, sum, err := askVictoriaLogs(ctx, api, query)
			if err == nil && max(rows, sum) != want {
				err = fmt.Errorf("%s gives %d, not %d", query, max(rows, sum), want)
			}
			return err
		})
		err = errors.Join(err, failed)
		return seconds
	}
	v.newest = timed(logWord+" | sort by (_time desc) limit 100", 100)
	v.bySource = timed("* | stats by (hostname) count() n", uint64(r.lines))
	v.substring = timed("~"+strconv.Quote(logSubstring)+" | stats count() n", r.matches)
	if err != nil {
		return v, err
	}
	_, v.peak, _ = memory(p.cmd.Process.Pid)
	p.stop() // writes what is in memory
	v.bytes, err = sizeOf(data)
	return v, err
}

// askVictoriaLogs returns how many rows a query gives, and the sum of their field n.
func askVictoriaLogs(ctx context.Context, api, query string) (rows, sum uint64, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+api+"/select/logsql/query?query="+url.QueryEscape(query), http.NoBody)
	if err != nil {
		return 0, 0, err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, 0, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(answer.Body, 500))
		return 0, 0, fmt.Errorf("%s: %s", answer.Status, strings.TrimSpace(string(text)))
	}
	for lines := json.NewDecoder(answer.Body); lines.More(); rows++ {
		var row struct {
			N uint64 `json:"n,string"`
		}
		if err := lines.Decode(&row); err != nil {
			return 0, 0, err
		}
		sum += row.N
	}
	return rows, sum, nil
}
