package sessions

import "maps"

// maxMarks bounds the marks of all sessions of one user.
const maxMarks = 200_000

// Marks returns a copy of a subscription's marks. Marks are keys and values that the application
// stores to remember what a subscriber has been sent, such as the open alerts.
func (s *Session) Marks(filter string) map[string]string {
	marks := map[string]string{}
	if sub := s.subscriptions[filter]; sub != nil {
		maps.Copy(marks, sub.marks)
	}
	return marks
}

// SetMark stores a mark before the client is sent anything more. An empty value removes it.
// Beyond maxMarks the session ends with its connection, which tells the client to start afresh.
func (s *Session) SetMark(filter, key, value string) {
	sub := s.subscriptions[filter]
	if sub == nil || sub.marks[key] == value || !s.Persistent() {
		return
	}

	others := s.state.marks[s.User] - len(sub.marks)
	switch {
	case value == "":
		delete(sub.marks, key)
	case s.state.marks[s.User] >= maxMarks:
		s.marksLost = true
		s.logBeforeSend(opMarksLost)
		return
	case sub.marks == nil:
		sub.marks = map[string]string{key: value}
	default:
		sub.marks[key] = value
	}
	s.state.marks[s.User] = others + len(sub.marks)

	s.logBeforeSend(opMark)
	s.state.log.text(filter, key, value)
}

func (s *Session) logMarks(sub *subscription) {
	for key, value := range sub.marks {
		if s.logLazily(opMark) {
			s.state.log.text(sub.Filter, key, value)
		}
	}
}
