-- The tags that a context sets itself, as sorted lines of KEY=VALUE.
ALTER TABLE contexts ADD COLUMN tags TEXT NOT NULL DEFAULT '';
