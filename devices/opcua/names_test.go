package opcua

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices/devicetest"
	"banyan/devices/internal/mapping"
	"banyan/model"
	"banyan/proto"

	"github.com/gopcua/opcua/ua"
)

// displaced returns a device whose server has given the index and the names of urn:plant to urn:other.
func displaced(t *testing.T, meanwhile func(*testing.T, *devicetest.Running)) (*fake, *devicetest.Running) {
	t.Helper()
	f := &fake{values: map[string]any{"Line/Speed": 6.5, "T": 21.5}}
	r := f.start(t, "")
	f.locked(func() {
		f.namespaces = []string{"ua", "urn:other", "urn:plant"}
		f.twins = []string{"urn:other"}
		f.loading = true
	})
	meanwhile(t, r)
	return f, r
}

func keepRunning(*testing.T, *devicetest.Running) { time.Sleep(time.Minute) }

func TestPathsStayWithTheirNodes(t *testing.T) {
	for name, c := range map[string]struct {
		index     string // in the newcomers' names
		meanwhile func(*testing.T, *devicetest.Running)
	}{
		"running":   {"2", keepRunning},
		"restarted": {"2", func(t *testing.T, r *devicetest.Running) { restart(t, r, "") }},
		"restored without the mark": {"1", func(t *testing.T, r *devicetest.Running) {
			if err := r.Record(t.Context(), nil, []byte{}); err != nil {
				t.Fatal(err)
			}
			restart(t, r, "")
		}},
		"removed and restarted": {"2", func(t *testing.T, r *devicetest.Running) {
			time.Sleep(2 * removeAfter)
			restart(t, r, "")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, r := displaced(t, c.meanwhile)
				newcomers := []string{
					"Objects/" + mapping.Name("Line ns="+c.index+";s=Line") + ":Speed 950 good",
					"Objects:" + mapping.Name("T ns="+c.index+";s=T") + " 950 good",
				}
				for _, address := range []string{"Objects/Line:Speed", "Objects:T"} {
					if u, there := r.All()[address]; there && u.Quality.Level != model.Bad {
						t.Errorf("without its node, %s is %s %s", address, u.Value, u.Quality)
					}
				}
				devicetest.Await(t, r.Recorder, newcomers...)

				f.change(func() { f.loading = false })
				devicetest.Await(t, r.Recorder, append(newcomers, "Objects/Line:Speed 6.5 good", "Objects:T 21.5 good", "bad_nodes 0 good")...)
			})
		})
	}
}

func TestAcceptNamespacesHandsPathsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, r := displaced(t, keepRunning)
		wantProblems(t, r, "Objects/Line:Speed nsu=urn:plant;s=Line/Speed BadNodeIdUnknown")
		if _, err := r.Manager.Call(t.Context(), r.ID, "accept_namespaces", nil); err != nil {
			t.Fatal(err)
		}

		time.Sleep(2 * removeAfter)
		devicetest.Await(t, r.Recorder, "Objects/Line:Speed 950 good", "Objects:T 950 good", "bad_nodes 0 good")
	})
}

func TestNames(t *testing.T) {
	uris := []string{"ua", localNamespace, "urn:a", "urn:b"}
	r := &resolver{meanings: uris, next: numbering{Order: uris}}
	long := "ns=2;s=" + strings.Repeat("x", 200)
	// All nodes have the browse name T. A name is given by the node ID in its hash, or is T.
	nameOf := func(id string) string { return mapping.Name(strings.TrimSuffix("T "+id, " T")) }

	type owners = map[string]string
	for name, c := range map[string]struct {
		stored      owners
		nodes, want string
	}{
		"new twins":               {nil, "ns=2;s=T ns=3;s=T", "T ns=3;s=T"},
		"the owner comes last":    {owners{"T": "nsu=urn:b;s=T"}, "ns=2;s=T ns=3;s=T", "ns=2;s=T T"},
		"another string":          {owners{"T": "nsu=urn:a;s=T"}, "ns=2;s=U", "ns=2;s=U"},
		"another long string":     {owners{"T": r.ownerID(ua.MustParseNodeID(long))}, long + "y", long + "y"},
		"a generated number":      {owners{"T": "nsu=urn:a;i=7"}, "ns=2;i=8", "T"},
		"a number of another URI": {owners{"T": "nsu=urn:a;i=7"}, "ns=3;i=7", "ns=3;i=7"},
		"a twin is left":          {owners{"T": "nsu=urn:a;i=7", "ns=2;i=8": "nsu=urn:a;i=8"}, "ns=2;i=8", "ns=2;i=8"},
		"the local namespace":     {owners{"T": "ns=1;s=T"}, "ns=2;s=T", "ns=2;s=T"},
		"a lost numbering":        {owners{"T": "s=T", "ns=2;s=T": "nsu=urn:b;s=T"}, "ns=2;s=T ns=3;s=T", "ns=1;s=T ns=2;s=T"},
		"released objects":        {owners{"T": "", "ns=3;s=T": ""}, "ns=2;s=T ns=3;s=T", "T ns=3;s=T"},
		"a released twin is left": {owners{"T": "", "ns=3;s=T": ""}, "ns=3;s=T", "ns=3;s=T"},
		"released variables":      {owners{"T": "ns=2;s=T", "ns=3;s=T": "ns=3;s=T"}, "ns=1;s=T ns=2;s=T ns=3;s=T", "ns=1;s=T T ns=3;s=T"},
		"released and renumbered": {owners{"T": "ns=2;s=T"}, "ns=3;s=T", "T"},
	} {
		stored := owners{}
		for id, owner := range c.stored {
			stored[ofObject+nameOf(id)] = owner
		}
		found := &discovery{resolver: r}
		for id := range strings.FieldsSeq(c.nodes) {
			found.addObject(&found.top, "T", ua.MustParseNodeID(id))
		}

		r.assignNames(found.top.claims, stored)
		for i, id := range strings.Fields(c.want) {
			if got := found.top.children[i].segment; got != nameOf(id) {
				t.Errorf("%s: node %d is named %s, want %s", name, i, got, nameOf(id))
			}
		}
	}
}

func TestFullPageFitsASchema(t *testing.T) {
	long := strings.Repeat("x", 4096)
	owner := (&resolver{meanings: []string{"ua", long}}).ownerID(ua.NewStringNodeID(1, long))
	variables := slices.Repeat([]model.Variable{{
		Type: model.TypeFloat64, Unit: long[:maxUnitBytes], Description: owner, Writable: true, Right: model.RightConfigure,
	}}, pageSize)
	for i := range variables {
		variables[i].Name = mapping.Name(fmt.Sprint(long, i))
	}
	if _, err := proto.NewSchema(*objectSchema(owner, variables)); err != nil {
		t.Error(err)
	}
}

func TestNewNodeDoesNotTakeTheNameOfARemovedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fake{values: map[string]any{"Line/Speed": 6.5, "T": 21.5}}
		r := f.start(t, "")
		f.change(func() { f.loading = true })
		time.Sleep(3 * removeAfter)
		if _, there := r.All()["Objects:T"]; there {
			t.Fatal("the missing node was not removed")
		}

		f.locked(func() {
			f.namespaces = []string{"ua", "urn:other", "urn:plant"}
			f.twins = []string{"urn:other"}
		})
		restart(t, r, "")
		devicetest.Await(t, r.Recorder, "Objects/"+mapping.Name("Line ns=2;s=Line")+":Speed 950 good", "Objects:"+mapping.Name("T ns=2;s=T")+" 950 good")
		f.change(func() { f.loading = false })
		devicetest.Await(t, r.Recorder, "Objects/Line:Speed 6.5 good", "Objects:T 21.5 good")
	})
}
