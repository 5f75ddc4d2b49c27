// Marks the requests of an import or a bulk edit, so that they can be undone together.
// The form of the keys is that of internal/batchid.

/** Returns the headers for the next request of a batch. */
export type Batch = () => Record<string, string>;

const BULK_MARK = 'ba7c4e01';

const randomDigits = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(6)), (byte) => byte.toString(16).padStart(2, '0')).join('');

/** Starts a batch. A single request needs no batch key, so its undo does not have to ask other nodes. */
export function newBatch(requests: number): Batch {
  if (requests <= 1) return () => ({});
  const shared = randomDigits();
  return () => ({ 'Idempotency-Key': shared + BULK_MARK + randomDigits() });
}
