import { ErrorCode } from "../../protocol/errors.ts";
import type { AlterUserScramCredentialsRequest } from "../../protocol/messages/51-alter-user-scram-credentials.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import {
  deriveScramKeys,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
} from "../../protocol/sasl/scram-mechanisms.ts";
import type { HandlerScope } from "./handler.ts";
import { type ApiError, type ControllerDecision, NO_ERROR } from "./options.ts";

type Upsertion = AlterUserScramCredentialsRequest["upsertions"][number];

/** First metadata.version whose log can contain SCRAM credentials (3.5-IV2). */
const MIN_SCRAM_METADATA_VERSION = 11;

/**
 * Handles AlterUserScramCredentials, which sets and deletes SCRAM credentials (KIP-554). An invalid
 * change does not affect other users.
 */
export function alterUserScramCredentials(
  scope: HandlerScope,
  _version: number,
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
): ControllerDecision {
  const changes = new Map<string, number>();
  for (const { name } of [...deletions, ...upsertions]) changes.set(name, (changes.get(name) ?? 0) + 1);
  const errors = new Map<string, ApiError>();
  const records: MetadataRecord[] = [];
  for (const { name, mechanism } of deletions) {
    const error = commonError(scope, name, mechanism, changes) ?? deletionError(scope, name, mechanism);
    errors.set(name, error ?? NO_ERROR);
    if (error === null) {
      records.push({ kind: "RemoveUserScramCredentialRecord", version: 0, value: { name, mechanism } });
    }
  }
  for (const upsertion of upsertions) {
    const { name, mechanism } = upsertion;
    const error = commonError(scope, name, mechanism, changes) ?? iterationsError(upsertion.iterations);
    errors.set(name, error ?? NO_ERROR);
    if (error === null) records.push(credentialRecord(scope, upsertion));
  }
  const deleted = deletions.filter(({ name }) => errors.get(name) === NO_ERROR);
  const results = [...errors].map(([user, { code, message }]) => ({ user, errorCode: code, errorMessage: message }));
  return { records: [...records, ...tokenRemovals(scope, deleted)], response: { results } };
}

/** Removes the delegation tokens of users who lose their last credential, and those that they created for others. */
function tokenRemovals(
  { state }: HandlerScope,
  deleted: AlterUserScramCredentialsRequest["deletions"],
): MetadataRecord[] {
  const last = deleted.filter(({ name, mechanism }) =>
    SCRAM_MECHANISMS.every(({ id }) => id === mechanism || !state.scramCredentials.has(`${id}:${name}`)),
  );
  if (last.length === 0) return [];
  const users = new Set(last.map(({ name }) => `User:${name}`));
  return [...state.delegationTokens.values()]
    .filter(({ owner, requester }) => users.has(owner) || users.has(requester))
    .map(({ tokenId }) => ({ kind: "RemoveDelegationTokenRecord", version: 0, value: { tokenId } }));
}

function commonError(
  { state }: HandlerScope,
  name: string,
  mechanism: number,
  changes: ReadonlyMap<string, number>,
): ApiError | null {
  if (state.metadataVersion < MIN_SCRAM_METADATA_VERSION) {
    return { code: ErrorCode.UNSUPPORTED_VERSION, message: "The current metadata version does not support SCRAM." };
  }
  if ((changes.get(name) ?? 0) > 1) {
    const message = "A user credential cannot be altered twice in the same request";
    return { code: ErrorCode.DUPLICATE_RESOURCE, message };
  }
  if (name === "") return { code: ErrorCode.UNACCEPTABLE_CREDENTIAL, message: "Username must not be empty" };
  if (SCRAM_MECHANISMS.some(({ id }) => id === mechanism)) return null;
  return { code: ErrorCode.UNSUPPORTED_SASL_MECHANISM, message: "Unknown SCRAM mechanism" };
}

function deletionError({ state }: HandlerScope, name: string, mechanism: number): ApiError | null {
  if (state.scramCredentials.has(`${mechanism}:${name}`)) return null;
  const message = "Attempt to delete a user credential that does not exist";
  return { code: ErrorCode.RESOURCE_NOT_FOUND, message };
}

function iterationsError(iterations: number): ApiError | null {
  const code = ErrorCode.UNACCEPTABLE_CREDENTIAL;
  if (iterations < MIN_ITERATIONS) return { code, message: "Too few iterations" };
  return iterations > MAX_ITERATIONS ? { code, message: "Too many iterations" } : null;
}

function credentialRecord({ ports }: HandlerScope, { name, mechanism, ...upsertion }: Upsertion): MetadataRecord {
  const { iterations, salt, saltedPassword } = upsertion;
  const { hash } = SCRAM_MECHANISMS.find(({ id }) => id === mechanism)!;
  const keys = deriveScramKeys(ports.secrets, hash, saltedPassword);
  const value = { name, mechanism, iterations, salt, ...keys };
  return { kind: "UserScramCredentialRecord", version: 0, value };
}
