package proto

import (
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
)

// FromCounts converts event counts by class to their wire form.
func FromCounts(counts map[model.EventClass]uint64) *linkv1.CountResponse {
	m := &linkv1.CountResponse{}
	var tables EventPacker
	for class, count := range counts {
		value := uint32(0)
		if !class.Others {
			value = tables.internWord(class.Value)
		}
		m.Context = append(m.Context, tables.internContext(class.Context))
		m.Name = append(m.Name, tables.internWord(class.Name))
		m.Severity = append(m.Severity, uint32(class.Severity))
		m.Value = append(m.Value, value)
		m.Period = append(m.Period, class.Period)
		m.Size = append(m.Size, class.Size)
		m.Count = append(m.Count, count)
	}
	m.Contexts = tables.message.GetContexts()
	m.Words = tables.message.GetWords()
	return m
}

// ToCounts converts and validates event counts by class.
func ToCounts(m *linkv1.CountResponse) (map[model.EventClass]uint64, error) {
	n := len(m.GetCount())
	for _, length := range []int{len(m.GetContext()), len(m.GetName()), len(m.GetSeverity()), len(m.GetValue()), len(m.GetPeriod()), len(m.GetSize())} {
		if length != n {
			return nil, model.Errorf(model.KindInvalid, "the columns of counts have different lengths: %d and %d", length, n)
		}
	}
	contexts, err := toContextIDs(m.GetContexts())
	if err != nil {
		return nil, err
	}
	counts := make(map[model.EventClass]uint64, n)
	for i := range n {
		context := m.GetContext()[i]
		name := m.GetName()[i]
		value := m.GetValue()[i]
		badContext := context == 0 || uint(context) > uint(len(contexts))
		badWord := name == 0 || uint(max(name, value)) > uint(len(m.GetWords()))
		if badContext || badWord {
			return nil, model.Errorf(model.KindInvalid, "count %d of %d names what is not there", i+1, n)
		}
		class := model.EventClass{
			Context: contexts[context-1], Name: m.GetWords()[name-1], Severity: model.Severity(min(m.GetSeverity()[i], uint32(model.SeverityCritical))),
			Period: m.GetPeriod()[i], Size: m.GetSize()[i], Others: value == 0,
		}
		if value > 0 {
			class.Value = m.GetWords()[value-1]
		}
		counts[class] += m.GetCount()[i]
	}
	return counts, nil
}

func toContextIDs(wire []*modelv1.ContextId) (ids []model.ContextID, err error) {
	for _, m := range wire {
		id, err := ToContextID(m)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}
