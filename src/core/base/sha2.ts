import { concatBytes } from "./bytes.ts";

/** The parameters that differ between SHA-256 and SHA-512 (FIPS 180-4). */
interface Variant {
  readonly wordBits: number;
  readonly rounds: number;
  /** Rotations of Σ0, Σ1, σ0 and σ1. The last number of each σ is a shift. */
  readonly sums: readonly (readonly [number, number, number])[];
}

const SHA256: Variant = {
  wordBits: 32,
  rounds: 64,
  sums: [
    [2, 13, 22],
    [6, 11, 25],
    [7, 18, 3],
    [17, 19, 10],
  ],
};
const SHA512: Variant = {
  wordBits: 64,
  rounds: 80,
  sums: [
    [28, 34, 39],
    [14, 18, 41],
    [1, 8, 7],
    [19, 61, 6],
  ],
};

/**
 * Returns the SHA-256 hash of `bytes`. It is slow and meant only for browsers and the simulator.
 */
export function sha256(bytes: Uint8Array): Uint8Array {
  return digest(SHA256, bytes);
}

/**
 * Returns the SHA-512 hash of `bytes`. It is slow and meant only for browsers and the simulator.
 */
export function sha512(bytes: Uint8Array): Uint8Array {
  return digest(SHA512, bytes);
}

/** Returns the HMAC (RFC 2104) of `bytes`. `hash` processes its input in blocks of `blockBytes`. */
export function hmacWith(
  hash: (bytes: Uint8Array) => Uint8Array,
  blockBytes: number,
  key: Uint8Array,
  bytes: Uint8Array,
): Uint8Array {
  const padded = new Uint8Array(blockBytes);
  padded.set(key.length > blockBytes ? hash(key) : key);
  const inner = hash(concatBytes([padded.map((byte) => byte ^ 0x36), bytes]));
  return hash(concatBytes([padded.map((byte) => byte ^ 0x5c), inner]));
}

function digest(variant: Variant, bytes: Uint8Array): Uint8Array {
  const { wordBits, rounds, sums } = variant;
  const mask = (1n << BigInt(wordBits)) - 1n;
  const wordBytes = wordBits / 8;
  const blockBytes = 16 * wordBytes;
  const rotate = (word: bigint, by: number): bigint => (word >> BigInt(by)) | ((word << BigInt(wordBits - by)) & mask);
  const sum = (word: bigint, [a, b, c]: readonly [number, number, number]): bigint =>
    rotate(word, a) ^ rotate(word, b) ^ rotate(word, c);
  const schedule = (word: bigint, [a, b, c]: readonly [number, number, number]): bigint =>
    rotate(word, a) ^ rotate(word, b) ^ (word >> BigInt(c));
  const constants = computeConstants(variant);
  const padded = new Uint8Array(Math.ceil((bytes.length + 1 + 2 * wordBytes) / blockBytes) * blockBytes);
  padded.set(bytes);
  padded[bytes.length] = 0x80;
  writeWord(padded, padded.length - 8, 8, BigInt(bytes.length) * 8n);
  const state = [...constants.start];
  for (let at = 0; at < padded.length; at += blockBytes) {
    const words: bigint[] = [];
    for (let i = 0; i < rounds; i++) {
      words.push(
        i < 16
          ? readWord(padded, at + i * wordBytes, wordBytes)
          : (schedule(words[i - 2], sums[3]) + words[i - 7] + schedule(words[i - 15], sums[2]) + words[i - 16]) & mask,
      );
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let i = 0; i < rounds; i++) {
      const first = h + sum(e, sums[1]) + ((e & f) ^ (~e & mask & g)) + constants.rounds[i] + words[i];
      const second = sum(a, sums[0]) + ((a & b) ^ (a & c) ^ (b & c));
      [h, g, f, e, d, c, b, a] = [g, f, e, (d + first) & mask, c, b, a, (first + second) & mask];
    }
    [a, b, c, d, e, f, g, h].forEach((word, i) => {
      state[i] = (state[i] + word) & mask;
    });
  }
  const out = new Uint8Array(8 * wordBytes);
  state.forEach((word, i) => {
    writeWord(out, i * wordBytes, wordBytes, word);
  });
  return out;
}

interface Constants {
  readonly start: readonly bigint[];
  readonly rounds: readonly bigint[];
}

const constantsByVariant = new Map<Variant, Constants>();

/**
 * Returns the initial hash values and the round constants: fractional parts of the square roots and
 * cube roots of the first primes.
 */
function computeConstants(variant: Variant): Constants {
  const before = constantsByVariant.get(variant);
  if (before !== undefined) return before;
  const bits = BigInt(variant.wordBits);
  const mask = (1n << bits) - 1n;
  const primes: bigint[] = [];
  for (let n = 2n; primes.length < variant.rounds; n++) if (primes.every((prime) => n % prime !== 0n)) primes.push(n);
  const constants = {
    start: primes.slice(0, 8).map((prime) => integerRoot(prime << (2n * bits), 2n) & mask),
    rounds: primes.map((prime) => integerRoot(prime << (3n * bits), 3n) & mask),
  };
  constantsByVariant.set(variant, constants);
  return constants;
}

/** Returns the integer part of the `degree`-th root of `value`, found by bisection. */
function integerRoot(value: bigint, degree: bigint): bigint {
  let low = 0n;
  let high = 1n << 80n;
  while (high - low > 1n) {
    const middle = (low + high) >> 1n;
    if (middle ** degree <= value) low = middle;
    else high = middle;
  }
  return low;
}

function readWord(bytes: Uint8Array, at: number, count: number): bigint {
  let word = 0n;
  for (let i = 0; i < count; i++) word = (word << 8n) | BigInt(bytes[at + i]);
  return word;
}

function writeWord(bytes: Uint8Array, at: number, count: number, word: bigint): void {
  for (let i = 0; i < count; i++) bytes[at + i] = Number((word >> BigInt(8 * (count - 1 - i))) & 255n);
}
