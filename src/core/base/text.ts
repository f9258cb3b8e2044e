/** Formats a number with a noun, in the singular or plural. */
export function counted(count: number, noun = "record"): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Returns a phrase that refers to a client in a sentence. The client id may be empty. */
export function clientText(clientId: unknown): string {
  return clientId ? `client ${clientId}` : "a client without a name";
}
