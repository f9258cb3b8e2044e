// Recognizes a program's writes in the bytes that it sends, in any protocol.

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

/** Returns whether the bytes contain one of the ids, as digits or as an integer in either byte order. */
export function carriesId(bytes: Buffer, ids: Iterable<number>): boolean {
  const integer = Buffer.alloc(4);
  for (const id of ids) {
    integer.writeInt32BE(id);
    if (bytes.includes(String(id)) || bytes.includes(integer) || bytes.includes(integer.reverse())) return true;
  }
  return false;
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
