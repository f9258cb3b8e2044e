/**
 * Thrown if received bytes are invalid, or if a value cannot be represented in the chosen version.
 * On invalid bytes, the receiver closes the connection, because it cannot tell where the next
 * message starts.
 */
export class ProtocolError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "ProtocolError";
  }
}
