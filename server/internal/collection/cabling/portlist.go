package cabling

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// portList is the answer to a request for the busiest ports.
type portList struct {
	ports, sites      *model.Table
	total, notCurrent int
}

// rankedVariables are those that decide whether a row is a port, and its place. The others are read
// only for the ports that are returned.
var rankedVariables = append([]string{"name", "type"}, rateVariables[:]...)

// ports lists the interfaces of the selected devices, the busiest first. A limit of 0 lists all.
func (t *Topology) ports(ctx context.Context, who access.Principal, selected selection, limit int) (portList, error) {
	v, busiest := t.viewer(who), &ranking{limit: limit}
	sites, err := t.visit(ctx, v, selected, func(s *site, contexts []tree.Context, below model.Path) {
		s.attachment = "" // what it says about cables does not concern ports
		for i := range contexts {
			if below.Contains(contexts[i].Path) {
				v.rankPorts(busiest, s.name, &contexts[i])
			}
		}
	})
	if err != nil {
		return portList{}, err
	}

	list := portList{sites: sites, total: busiest.total, notCurrent: busiest.notCurrent, ports: &model.Table{
		Columns: slices.Concat(textColumns("site device device_label port description interface"), trafficColumns("in", "out")),
	}}
	busiest.sort()
	for _, p := range busiest.ports {
		row := &tree.Context{Path: p.path, Schema: p.schema}
		v.readLink(&p.traffic, row)
		names := texts(p.site, p.device.Path.String(), p.device.Label, p.name, v.text(row, "alias"), p.path.String())
		list.ports.Rows = append(list.ports.Rows, append(names, p.cells()...))
	}
	return list, nil
}

// rankPorts adds the ports of one device to a ranking.
func (r reader) rankPorts(busiest *ranking, site string, device *tree.Context) {
	r.interfaces(device.Path, rankedVariables, func(row *interfaceRow) {
		// A loopback is not a port, and its nominal speed would rank it first.
		if name := row.text(0); name != "" && row.text(1) != "softwareLoopback" {
			busiest.add(&port{r.rates(row.Context, row.samples[2:]), site, name, device, row.Path, row.Schema})
		}
	})
	busiest.trim()
}

type port struct {
	traffic
	site, name string
	device     *tree.Context
	path       model.Path
	schema     *model.Schema
}

func comparePorts(a, b *port) int {
	if order := busierFirst(&a.traffic, &b.traffic); order != 0 {
		return order
	}
	return a.path.Compare(b.path)
}

// ranking counts ports, and collects the busiest of them.
type ranking struct {
	limit             int // 0 for all
	ports             []*port
	last              *port // the last port within the limit at the latest sort; less busy ones are skipped
	total, notCurrent int
}

func (r *ranking) add(p *port) {
	r.total++
	if p.quality != trafficGood {
		r.notCurrent++
	}
	if r.last == nil || comparePorts(p, r.last) < 0 {
		r.ports = append(r.ports, new(*p))
	}
}

// trim sorts if that drops at least half of the ports.
func (r *ranking) trim() {
	if r.limit > 0 && len(r.ports)/2 >= r.limit {
		r.sort()
	}
}

// sort orders the ports, and drops those beyond the limit.
func (r *ranking) sort() {
	slices.SortFunc(r.ports, comparePorts)
	if r.limit > 0 && len(r.ports) > r.limit {
		r.ports, r.last = r.ports[:r.limit], r.ports[r.limit-1]
	}
}
