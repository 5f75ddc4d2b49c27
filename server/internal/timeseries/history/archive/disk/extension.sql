-- Additions to version 3 that release 0.3.0 ignores, so that a member of a cluster can go back to it.

-- The type in which blocks of samples are encoded, or 0 for that of the key; see retype.go.
ALTER TABLE series ADD COLUMN block_type INTEGER NOT NULL DEFAULT 0;

-- A hash of the declared units that copies and sinks were last told of, or 0; see unit.go.
ALTER TABLE series ADD COLUMN declared INTEGER NOT NULL DEFAULT 0;

-- Whether samples were replaced; see corrections.go.
ALTER TABLE series ADD COLUMN corrected INTEGER NOT NULL DEFAULT 0;
ALTER TABLE revisions ADD COLUMN corrected INTEGER NOT NULL DEFAULT 0;
