// Recognizes a program's writes in the bytes that it sends, in any protocol.
// A parser for each protocol would cover few databases. So a write is a request that contains the id of a current
// record, which health checks and an outbox's polling do not. Patterns for common protocols apply only if no request
// has ever had an id. PostgreSQL's clients ask for TLS by default, which is declined because it would hide the ids.

const LIKELY_WRITES: readonly RegExp[] = [
  /\b(insert\s+into|update\s+\S+\s+set|delete\s+from|merge\s+into)\b/i,
  // Redis
  /\*\d+\r\n\$\d+\r\n(h?m?set(nx|ex)?|[hz]?(in|de)cr(by)?(float)?|[szx]add|[lr]push|eval(sha)?|fcall)\r\n/i,
  /^(POST|PUT|PATCH|DELETE) \S+ HTTP/,
  // The execution of a prepared statement in PostgreSQL and in MySQL
  /^B\0/,
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are the bytes of a binary protocol
  /^...\0\x17/s,
];

/** Returns the ids that the bytes contain: as digits, as an integer in either byte order, or as in Protobuf or Avro. */
export function idsCarried(bytes: Buffer, ids: Iterable<number>): number[] {
  return [...ids].filter((id) => {
    const integer = Buffer.alloc(4);
    integer.writeInt32BE(id);
    const forms = [String(id), integer, integer.toReversed(), varintOf(id), varintOf(2 * id)];
    return forms.some((form) => bytes.indexOf(form) >= 0);
  });
}

/** Encodes a number as large as an id, which always takes five bytes. */
function varintOf(value: number): Uint8Array {
  return Uint8Array.of(value | 0x80, (value >> 7) | 0x80, (value >> 14) | 0x80, (value >> 21) | 0x80, value >> 28);
}

/** Returns whether the bytes look like a write in a common protocol. */
export function resemblesWrite(bytes: Buffer): boolean {
  const text = bytes.toString("latin1");
  return LIKELY_WRITES.some((pattern) => pattern.test(text));
}

/** Returns whether the bytes look like the end of a transaction in SQL or Redis. */
export function resemblesCommit(bytes: Buffer): boolean {
  return /commit\b|\r\nexec\r\n/i.test(bytes.toString("latin1"));
}

/** Returns whether the bytes are PostgreSQL's SSLRequest or GSSENCRequest. */
export function asksForEncryption(bytes: Buffer): boolean {
  return /^0000000804d216(2f|30)$/.test(bytes.toString("hex", 0, 9));
}
