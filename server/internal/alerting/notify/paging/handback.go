package paging

// noteHandBack marks an alert whose acknowledgement a user has taken back. A receiver may hold that
// acknowledgement although the route never sent it, because it was given there.
func (e *Entry) noteHandBack(o *Observation) {
	if o.Alert.AcknowledgedBy != "" || !o.Alert.Active {
		return
	}

	takenBack := e.Told() && e.acknowledged() && o.Worsened == e.Worsened
	if takenBack {
		e.forceReminder(ReasonUnacknowledged)
	}
	o.Alert.HandedBack = e.Alert.HandedBack || takenBack && !o.Lapsed
}
