// Generates a recovery key in the browser, so that the node never has it. It is an age identity: an
// X25519 key pair in Bech32 (BIP 173).
const ALPHABET = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];
const KEY_BYTES = 32;

export interface RecoveryKey {
  secret: string;
  /** The public half, to which the node encrypts. */
  recipient: string;
}

function checksum(prefix: string, groups: number[]): number[] {
  const codes = [...prefix].map((letter) => letter.charCodeAt(0));
  const expanded = [...codes.map((code) => code >> 5), 0, ...codes.map((code) => code & 31)];
  let sum = 1;
  for (const group of [...expanded, ...groups, 0, 0, 0, 0, 0, 0]) {
    const top = sum >> 25;
    sum = ((sum & 0x1ffffff) << 5) ^ group;
    for (const [bit, term] of GENERATOR.entries()) if ((top >> bit) & 1) sum ^= term;
  }
  return [25, 20, 15, 10, 5, 0].map((shift) => ((sum ^ 1) >> shift) & 31);
}

function bech32(prefix: string, bytes: Iterable<number>): string {
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  const groups = (bits.match(/.{1,5}/g) ?? []).map((group) => parseInt(group.padEnd(5, '0'), 2));
  return `${prefix}1${[...groups, ...checksum(prefix, groups)].map((group) => ALPHABET[group]).join('')}`;
}

function decode(base64url = ''): number[] {
  const bytes = [...atob(base64url.replaceAll('-', '+').replaceAll('_', '/'))].map((byte) => byte.charCodeAt(0));
  if (bytes.length !== KEY_BYTES) throw new Error(`A key has ${KEY_BYTES} bytes, not ${bytes.length}`);
  return bytes;
}

export async function generateRecoveryKey(): Promise<RecoveryKey> {
  try {
    const pair = (await crypto.subtle.generateKey('X25519', true, ['deriveBits'])) as CryptoKeyPair;
    const { d, x } = await crypto.subtle.exportKey('jwk', pair.privateKey);
    return { secret: bech32('age-secret-key-', decode(d)).toUpperCase(), recipient: bech32('age', decode(x)) };
  } catch (cause) {
    throw new Error(
      'This browser cannot generate the key. Use a current one with HTTPS, or run `banyan recovery renew`.',
      { cause },
    );
  }
}
