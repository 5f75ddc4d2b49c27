package sql

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/internal/text/yamlfile"
)

const (
	maxQueries    = 100
	maxQueryBytes = 64 << 10
)

// plan is what the driver has read from a profile.
type plan struct {
	engine  *engine // nil for any
	values  *mapping.Plan
	queries map[string]string
	mariaDB map[string]string // replace queries on MariaDB
	used    []string          // names of the queries that points and tables read
}

type (
	pointKeys struct {
		Query  string `profile:"query,required"`
		Row    string `profile:"row"` // selects the row that has this in its first column
		Column string `profile:"column"`
		Age    bool   `profile:"age"` // seconds that cannot grow faster than the clock
	}
	columnKeys struct {
		Column string `profile:"column"`
	}
	tableKeys struct {
		Query string   `profile:"query,required"`
		Index []string `profile:"index,required"`
	}
)

// A read-only transaction does not prevent SET GLOBAL, KILL, COPY TO or INTO OUTFILE, and MySQL's
// timeout does not cover CALL. Only comments that all servers read alike may come first.
var (
	readOnlyStatement = regexp.MustCompile(`(?i)^(\s|\(|--([ \t][^\r\n]*)?\r?\n|/\*\s[^*/]*\*/)*(select|with|show|values|table)\b`)
	writesFile        = regexp.MustCompile(`(?i)\binto\s+(outfile|dumpfile)\b`)
)

// Check decodes and validates this driver's keys in a profile.
func Check(p *profiles.Profile) {
	p.SiteOnly = "it contains SQL text"
	pl, timezone := checkOptions(p)
	p.Driver = pl
	use := func(s *profiles.Source, name string) {
		if _, there := pl.queries[name]; !there {
			s.Fault("query", cmp.Or(yamlfile.DidYouMean(name, slices.Sorted(maps.Keys(pl.queries))), "name one of the queries in options"),
				"there is no query %.80q", name)
		} else if !slices.Contains(pl.used, name) {
			pl.used = append(pl.used, name)
		}
	}
	pl.values = mapping.CheckSnapshot(p, timezone, reserved, func(point *profiles.Point, column bool) {
		var k pointKeys
		if column {
			var own columnKeys
			point.Source.Decode(&own)
			k.Column = own.Column
		} else if point.Source.Decode(&k) {
			use(&point.Source, k.Query)
		}
		point.Driver = k
	})
	for i := range p.Tables {
		t := &p.Tables[i]
		var k tableKeys
		if t.Source.Decode(&k) {
			use(&t.Source, k.Query)
			if len(k.Index) == 0 {
				t.Source.Fault("index", "name the columns that tell rows apart", "it names no column")
			}
		}
		t.Driver = k
	}
}

func checkOptions(p *profiles.Profile) (pl *plan, timezone string) {
	var k struct {
		Engine   string            `profile:"engine"`
		Timezone string            `profile:"timezone"`
		Queries  map[string]string `profile:"queries"`
		MariaDB  map[string]string `profile:"mariadb_queries"`
	}
	p.Options.Decode(&k)
	switch {
	case k.Engine != "" && engines[k.Engine] == nil:
		p.Options.Fault("engine", "write postgresql or mysql", "there is no engine %.40q", k.Engine)
	case len(k.Queries) > maxQueries:
		p.Options.Fault("queries", "split the profile", "%d queries are given, at most %d are allowed", len(k.Queries), maxQueries)
	}
	check := func(key string, queries map[string]string) {
		for _, name := range slices.Sorted(maps.Keys(queries)) {
			switch text := queries[name]; {
			case len(text) > maxQueryBytes || strings.Contains(text, "\x00"):
				p.Options.Fault(key, "use a view", "the query %.80q is longer than 64 KiB, or contains the character 0", name)
			case !readOnlyStatement.MatchString(text) || writesFile.MatchString(text):
				p.Options.Fault(key, "begin it with SELECT, WITH, SHOW, VALUES or TABLE, and write no file", "the query %.80q does not only read", name)
			case k.Queries[name] == "":
				p.Options.Fault(key, "name one of queries", "the query %.80q replaces none", name)
			}
		}
	}
	check("queries", k.Queries)
	check("mariadb_queries", k.MariaDB)
	return &plan{engine: engines[k.Engine], queries: k.Queries, mariaDB: k.MariaDB}, k.Timezone
}
