import { encodeResponse } from "../../protocol/frames.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { Request } from "./request.ts";

/** The part of a connection that `encodeOrFail` uses. */
interface FailableConnection {
  /** Closes the connection because of a protocol error. */
  fail(reason: string): void;
  /** Closes the connection for a reason other than a protocol error. */
  reject(reason: string): void;
  onThrown(request: Request, error: unknown): void;
}

/** Encodes a response. If that fails, closes the connection and returns null. */
export function encodeOrFail(request: Request, response: unknown, connection: FailableConnection): Uint8Array[] | null {
  try {
    return encodeResponse(request.api, request.version, request.correlationId, response as object);
  } catch (error) {
    // A ProtocolError means that this version cannot represent a value, for example a string of more
    // than 32767 bytes.
    const reason = `the response to ${request.api.name} cannot be encoded`;
    if (error instanceof ProtocolError) connection.fail(`${reason}: ${error.message}`);
    else {
      connection.onThrown(request, error);
      connection.reject(reason);
    }
    return null;
  }
}
