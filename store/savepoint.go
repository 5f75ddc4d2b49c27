package store

// savepoint is the state of a transaction before a commit, to which a refusal returns.
type savepoint struct {
	counters
	chains                       chains
	ops, auditRows, auditWritten int
	inFile                       bool // SQLite has a savepoint too
}

// save sets a savepoint before a commit.
func (t *Transaction) save(c *Commit) (savepoint, error) {
	p := savepoint{
		counters: t.counters, chains: t.chains, ops: len(t.ops), auditRows: len(t.auditRows), auditWritten: t.auditWritten,
		inFile: !c.checksBeforeWriting(),
	}
	if !p.inFile {
		return p, nil
	}
	return p, t.exec("SAVEPOINT one")
}

// checksBeforeWriting reports whether every refusal of a commit comes before its first write to the
// file. That holds for the usual write of a setting, with its audit row, its request record and
// the record of what it replaces, and spares SQLite a copy of each page that it changes.
func (c *Commit) checksBeforeWriting() bool {
	sets := 0
	for _, change := range c.Changes {
		switch change.(type) {
		case Audit:
		case Set:
			sets++
		case PutRecord: // it is never refused, but a later Set could be
			if sets == 0 {
				return false
			}
		default:
			return false
		}
	}
	endsEarlierRequest := c.Done != nil && !c.isWholeRequest()
	return sets <= 1 && !endsEarlierRequest
}

// undo returns to a savepoint, and releases it.
func (t *Transaction) undo(p *savepoint) error {
	t.counters, t.chains = p.counters, p.chains
	t.auditRows = t.auditRows[:p.auditRows]
	t.auditWritten = p.auditWritten
	t.dropOps(p.ops)
	if !p.inFile {
		return nil
	}

	clear(t.schemas) // the commit may have stored one
	if err := t.exec("ROLLBACK TO one"); err != nil {
		return err
	}
	return t.release(p)
}

func (t *Transaction) release(p *savepoint) error {
	if !p.inFile {
		return nil
	}
	return t.exec("RELEASE one")
}
