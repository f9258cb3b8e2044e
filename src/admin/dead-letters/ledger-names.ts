// The names of ledgers (decision 79). The console's pages use this file too.

const STEM = "holdfast-resent-";
const MAX_TOPIC_CHARS = 249;
/** Maximum length of what precedes the stem and the 20 digits. */
export const MAX_PREFIX_CHARS = MAX_TOPIC_CHARS - STEM.length - 20;
/** The words by which applications subscribe to dead-letter topics. */
const USUAL_WORD = /dlq|dlt|dead.?letter|parking.?lot|(dead|errors?|fail(ed|ures?)?|retry|poison)(?![a-z])/i;

/** Returns the name for a new ledger. By default, it begins as the dead-letter topic does, up to a word such as "dlq". */
export function ledgerTopic(deadLetterTopic: string, prefix = `${deadLetterTopic}.`.split(USUAL_WORD, 1)[0]): string {
  // This is FNV-1a, in decimal because hex digits can spell "dead".
  let hash = 0xcbf29ce484222325n;
  for (const char of deadLetterTopic) hash = BigInt.asUintN(64, (hash ^ BigInt(char.charCodeAt(0))) * 0x100000001b3n);
  return `${prefix.slice(0, MAX_PREFIX_CHARS)}${STEM}${hash}`;
}

/** Returns the name that earlier releases gave the ledger. */
export function formerLedgerTopic(deadLetterTopic: string): string {
  return `${STEM}${deadLetterTopic}`.slice(0, MAX_TOPIC_CHARS);
}

export function isLedger(topic: string): boolean {
  return topic.includes(STEM);
}
