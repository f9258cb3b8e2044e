import { readInt16, writeInt16 } from "../../base/bytes.ts";
import { decodeExact, encode } from "../../protocol/codec.ts";
import { DefaultPrincipalData } from "../../protocol/envelope/default-principal-data.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { KafkaPrincipal } from "../../security/principal.ts";

/**
 * Encodes a principal for an envelope, as an int16 version followed by DefaultPrincipalData (Kafka:
 * DefaultKafkaPrincipalBuilder).
 */
export function encodePrincipal({ type, name, isTokenAuthenticated = false, groups = [] }: KafkaPrincipal): Uint8Array {
  const body = encode(DefaultPrincipalData, 0, {
    type,
    name,
    tokenAuthenticated: isTokenAuthenticated,
    groups: [...groups],
  });
  const bytes = new Uint8Array(2 + body.length);
  writeInt16(bytes, 0, 0);
  bytes.set(body, 2);
  return bytes;
}

/** Decodes a principal from an envelope. Throws ProtocolError. */
export function decodePrincipal(bytes: Uint8Array): KafkaPrincipal {
  if (bytes.length < 2) throw new ProtocolError("the principal has fewer than 2 bytes");
  const version = readInt16(bytes, 0);
  if (version !== 0) throw new ProtocolError(`unsupported principal version ${version}`);
  const { type, name, tokenAuthenticated, groups } = decodeExact(DefaultPrincipalData, version, bytes, 2);
  return {
    type,
    name,
    ...(tokenAuthenticated && { isTokenAuthenticated: true }),
    ...(groups.length > 0 && { groups }),
  };
}
