// The active controller's decisions about delegation tokens (Kafka: DelegationTokenControlManager).

import { randomUuid } from "../../base/uuid.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { HandlerScope } from "../../metadata/controller/handler.ts";
import type { ControllerDecision } from "../../metadata/controller/options.ts";
import type { DelegationTokenRecord } from "../../metadata/records.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import type { TokenSecrets } from "../../security/delegation-tokens.ts";
import { type KafkaPrincipal, principalText } from "../../security/principal.ts";

/** First metadata.version whose log can contain delegation tokens (3.6-IV2). */
const MIN_TOKEN_METADATA_VERSION = 14;

export interface TokenScope extends Pick<HandlerScope, "ports" | "state"> {
  readonly config: NodeConfig;
  readonly secrets: TokenSecrets;
  readonly requester: KafkaPrincipal;
}

export interface TokenDecision extends ControllerDecision {
  /** The token that the request is about; null if it does not exist. */
  readonly token: DelegationTokenRecord | null;
}

/** Creates a token. A `lifetimeMs` of 0 or less stands for the longest lifetime. */
export function createToken(
  scope: TokenScope,
  owner: KafkaPrincipal,
  renewers: readonly KafkaPrincipal[],
  lifetimeMs: number,
): TokenDecision {
  const { ports, state, config, secrets, requester } = scope;
  if (state.metadataVersion < MIN_TOKEN_METADATA_VERSION) return rejection(ErrorCode.UNSUPPORTED_VERSION, null);
  const nowMs = ports.clock.wallMs();
  const maxTimestamp = endOfPeriod(nowMs, lifetimeMs, config.number("delegation.token.max.lifetime.ms"));
  const token = {
    owner: principalText(owner),
    requester: principalText(requester),
    renewers: renewers.map(principalText),
    issueTimestamp: nowMs,
    maxTimestamp,
    expirationTimestamp: Math.min(maxTimestamp, nowMs + config.number("delegation.token.expiry.time.ms")),
    tokenId: randomUuid(ports.random),
  };
  const response = {
    principalType: owner.type,
    principalName: owner.name,
    tokenRequesterPrincipalType: requester.type,
    tokenRequesterPrincipalName: requester.name,
    issueTimestampMs: nowMs,
    expiryTimestampMs: token.expirationTimestamp,
    maxTimestampMs: maxTimestamp,
    tokenId: token.tokenId,
    hmac: secrets.hmacOf(token),
  };
  return { token, records: [{ kind: "DelegationTokenRecord", version: 0, value: token }], response };
}

/** Makes a token valid for `periodMs` from now. A period of 0 or less stands for the longest one. */
export function renewToken(scope: TokenScope, hmac: Uint8Array, periodMs: number): TokenDecision {
  const token = scope.secrets.findByHmac(scope.state.delegationTokens.values(), hmac);
  const nowMs = scope.ports.clock.wallMs();
  if (token === null) return rejection(ErrorCode.DELEGATION_TOKEN_NOT_FOUND, null);
  if (isExpired(token, nowMs)) return rejection(ErrorCode.DELEGATION_TOKEN_EXPIRED, token);
  if (!mayChange(token, scope.requester)) return rejection(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH, token);
  return withExpiry(token, endOfPeriod(nowMs, periodMs, scope.config.number("delegation.token.expiry.time.ms")));
}

/** Lets a token expire in `periodMs`. A negative period removes the token. */
export function expireToken(scope: TokenScope, hmac: Uint8Array, periodMs: number): TokenDecision {
  const token = scope.secrets.findByHmac(scope.state.delegationTokens.values(), hmac);
  const nowMs = scope.ports.clock.wallMs();
  if (token === null) return rejection(ErrorCode.DELEGATION_TOKEN_NOT_FOUND, null);
  if (!mayChange(token, scope.requester)) return rejection(ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH, token);
  if (periodMs < 0) return { token, records: [removal(token)], response: { expiryTimestampMs: nowMs } };
  if (isExpired(token, nowMs)) return rejection(ErrorCode.DELEGATION_TOKEN_EXPIRED, token);
  return withExpiry(token, nowMs + periodMs);
}

export function isExpired({ expirationTimestamp, maxTimestamp }: DelegationTokenRecord, nowMs: number): boolean {
  return Math.min(expirationTimestamp, maxTimestamp) < nowMs;
}

export function removal({ tokenId }: DelegationTokenRecord): MetadataRecord {
  return { kind: "RemoveDelegationTokenRecord", version: 0, value: { tokenId } };
}

function mayChange({ owner, renewers }: DelegationTokenRecord, principal: KafkaPrincipal): boolean {
  return [owner, ...renewers].includes(principalText(principal));
}

function withExpiry(token: DelegationTokenRecord, atMs: number): TokenDecision {
  const expirationTimestamp = Math.min(token.maxTimestamp, atMs, Number.MAX_SAFE_INTEGER);
  return {
    token,
    records: [{ kind: "DelegationTokenRecord", version: 0, value: { ...token, expirationTimestamp } }],
    response: { expiryTimestampMs: expirationTimestamp },
  };
}

function endOfPeriod(nowMs: number, requestedMs: number, longestMs: number): number {
  return Math.min(Number.MAX_SAFE_INTEGER, nowMs + (requestedMs > 0 ? Math.min(requestedMs, longestMs) : longestMs));
}

function rejection(errorCode: number, token: DelegationTokenRecord | null): TokenDecision {
  return { token, records: [], response: { errorCode } };
}
