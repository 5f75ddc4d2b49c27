-- Requests that have ended are read from here and not from memory: a page of their list begins without sorting all of them.
CREATE INDEX ledger_newest ON ledger (made DESC, id);
