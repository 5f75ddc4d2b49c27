package support

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"runtime"
	"runtime/pprof"
	"slices"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/logging/keptlog"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// maxBundleBytes keeps the answer within a message of a link.
const maxBundleBytes = 3 << 20

var bundleFunction = model.Function{
	Name: access.FunctionSupportBundle, Right: model.RightAdminister, Idempotent: true,
	Description: "Returns a ZIP file for a bug report: the log, health checks, the states of devices and profiles of the program. It has no settings of the tree, and no secrets.",
	Results: []model.Field{
		{Name: "name", Type: model.TypeString, Description: "A name for the file."},
		{Name: "zip", Type: model.TypeBytes, Description: "Its content."},
	},
}

func (s *Service) bundle(ctx context.Context, who access.Principal, _ controller.Arguments) ([]model.Argument, error) {
	if !s.bundling.TryLock() {
		return nil, &model.Error{Kind: model.KindConflict, Detail: "another bundle is being made", Remedy: "try again in a moment"}
	}
	defer s.bundling.Unlock()

	files := map[string]func(io.Writer){
		"node.txt":       s.writeNode,
		"config.json":    s.writeConfig,
		"doctor.txt":     func(w io.Writer) { s.writeFindings(ctx, w, who) },
		"contexts.txt":   func(w io.Writer) { s.writeContexts(w, who) },
		"goroutines.txt": func(w io.Writer) { _ = pprof.Lookup("goroutine").WriteTo(w, 1) }, // a buffer takes all
		"heap.pprof":     func(w io.Writer) { _ = pprof.Lookup("heap").WriteTo(w, 0) },      // it has call stacks, and no data
	}
	if log := s.KeptLog; log != nil {
		files["log.txt"] = func(w io.Writer) { s.writeLog(w, who) }
		if crash := log.LastCrash(); len(crash) > 0 {
			files["last-crash.txt"] = func(w io.Writer) { _, _ = w.Write(crash) }
		}
	}

	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: s.Now()})
		if err != nil {
			return nil, err
		}
		files[name](w)
	}
	if err := archive.Close(); err != nil {
		return nil, err
	}
	if packed.Len() > maxBundleBytes {
		return nil, model.Errorf(model.KindExhausted, "the bundle has %d bytes, and at most %d can be sent; read the log instead", packed.Len(), maxBundleBytes)
	}

	name := fmt.Sprintf("banyan-%s-%s.zip", s.Name, s.Now().UTC().Format("20060102-150405"))
	return []model.Argument{named("name", model.String(name)), named("zip", model.Bytes(packed.Bytes()))}, nil
}

func (s *Service) writeNode(w io.Writer) {
	_, _ = fmt.Fprintf(w, "platform: %s/%s, %s, %d CPUs\n", runtime.GOOS, runtime.GOARCH, runtime.Version(), runtime.NumCPU())
	system, _ := s.Tree.Lookup(controller.SystemPath)
	for _, v := range system.Schema.Variables {
		if value := s.Variable(system.Path, v.Name); !value.IsNone() && v.Type != model.TypeTable {
			_, _ = fmt.Fprintf(w, "%s: %s\n", v.Name, value)
		}
	}
}

// writeConfig writes the parsed configuration. It leaves out the file's text, whose comments may hold anything.
func (s *Service) writeConfig(w io.Writer) {
	options := *s.Options
	options.Source = ""
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(options) // texts and numbers always encode
}

func (s *Service) writeFindings(ctx context.Context, w io.Writer, who access.Principal) {
	for _, f := range s.Examine(ctx, who) {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", f.State, f.Check, f.Detail, f.Remedy)
	}
}

// writeContexts lists the node's devices, and counts all its contexts by kind.
func (s *Service) writeContexts(w io.Writer, who access.Principal) {
	decider, counts := s.Router.Decider(), map[string]int{}
	own := controller.OwnWhere(s.Tree, func(c *tree.Context) bool {
		if !controller.Sees(decider, who, c) {
			return false
		}
		counts[c.Schema.Kind]++
		return subjects.IsDevice(c.Schema)
	})
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		_, _ = fmt.Fprintf(w, "%d\t%s\n", counts[kind], kind)
	}
	for i := range own {
		c := &own[i]
		if _, ofTenant := isolation.Above(s.Tree, c.Path); !ofTenant {
			state := s.Variable(c.Path, devices.VariableState)
			problem := s.Variable(c.Path, devices.VariableLastError)
			_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%q\n", c.Path, c.Schema.Kind, state, problem.Text())
		}
	}
}

func (s *Service) writeLog(w io.Writer, who access.Principal) {
	shows, withheld := s.logFilterFor(who), 0
	failure := s.KeptLog.Read(0, func(e keptlog.Entry) bool {
		if !shows(&e.Line) {
			withheld++
			return true
		}
		_, _ = fmt.Fprintf(w, "%s [%s] %s: %s %s\n", e.Time.UTC().Format(time.RFC3339Nano), e.Level, e.Component, e.Message, fieldsText(e.Fields))
		return true
	})
	if withheld > 0 {
		_, _ = fmt.Fprintf(w, "%d further lines can be read only at the node itself.\n", withheld)
	}
	if failure != nil {
		_, _ = fmt.Fprintf(w, "The node cannot write its log: %v\n", failure)
	}
}
