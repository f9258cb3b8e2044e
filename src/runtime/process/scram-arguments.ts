import { pbkdf2Sync, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { decodeTextFile } from "../../core/config/file-text.ts";
import type { ScramUser } from "../../core/config/security/image-variables.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import {
  deriveScramKeys,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  SCRAM_MECHANISMS,
  type ScramMechanism,
} from "../../core/protocol/sasl/scram-mechanisms.ts";
import { readProblem } from "./config-files.ts";
import { NodeSecrets } from "./secrets.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

const ARGUMENT_FORMAT = "MECHANISM=[name=USER,password=PASSWORD]";
const ARGUMENT = /^\s*([^=\s]+)\s*=\s*\[(.*)\]\s*$/s;
const KEYS = ["name", "password", "passwordfile", "salt", "saltedpassword", "iterations"];
const SALT_BYTES = 24;
const KEY_BYTES = { sha256: 32, sha512: 64 };
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/**
 * Returns the metadata records for the users given with `--add-scram`. The arguments have the same
 * format as in Apache Kafka's storage tool. Throws a StartFailure if an argument is invalid. The
 * message does not quote the argument, because it may contain a password.
 */
export function parseScramArguments(texts: readonly string[]): MetadataRecord[] {
  const seen = new Set<string>();
  return texts.map((text, index) => {
    const invalidArgument = (reason: string): StartFailure =>
      new StartFailure(`--add-scram number ${index + 1}: ${reason}. Use ${ARGUMENT_FORMAT}.`, ExitCode.usage);
    const [, name = "", list = ""] = ARGUMENT.exec(text) ?? [];
    const mechanism = SCRAM_MECHANISMS.find((each) => each.name === name);
    if (mechanism === undefined) {
      throw invalidArgument(`the mechanism must be ${SCRAM_MECHANISMS.map((each) => each.name).join(" or ")}`);
    }
    const record = buildCredentialRecord(mechanism, parseKeyValues(list, invalidArgument), invalidArgument);
    const key = `${record.name} ${record.mechanism}`;
    if (seen.has(key)) throw invalidArgument(`${record.name} has two passwords for ${mechanism.name}`);
    seen.add(key);
    return { kind: "UserScramCredentialRecord", version: 0, value: record };
  });
}

/** Returns the metadata record for a user that environment variables ask for. */
export function scramRecordOf({ mechanism, name, password }: ScramUser): MetadataRecord {
  const known = SCRAM_MECHANISMS.find((each) => each.name === mechanism) as ScramMechanism;
  const invalid = (reason: string): StartFailure => new StartFailure(`User ${name}: ${reason}.`, ExitCode.usage);
  const value = buildCredentialRecord(known, new Map(Object.entries({ name, password })), invalid);
  return { kind: "UserScramCredentialRecord", version: 0, value };
}

type FailureFactory = (reason: string) => StartFailure;

function parseKeyValues(list: string, invalidArgument: FailureFactory): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const part of list.split(",")) {
    const equals = part.indexOf("=");
    const key = part.slice(0, Math.max(0, equals)).trim();
    if (!KEYS.includes(key)) throw invalidArgument(`only ${KEYS.join(", ")} are allowed, with no comma in the values`);
    if (values.has(key)) throw invalidArgument(`${key} is given twice`);
    values.set(key, part.slice(equals + 1).replace(/^"([\s\S]*)"$/, "$1"));
  }
  const path = values.get("passwordfile");
  if (path === undefined) return values;
  if (values.has("password")) throw invalidArgument("password and passwordfile cannot be combined");
  return values.set("password", readPassword(path, invalidArgument));
}

/** Reads a file, or standard input for `-`, without its last line break. */
function readPassword(path: string, invalidArgument: FailureFactory): string {
  let password: string;
  try {
    password = decodeTextFile(readFileSync(path === "-" ? 0 : path)).replace(/\r?\n$/, "");
  } catch (error) {
    throw invalidArgument(
      `passwordfile=${path}: ${error instanceof Error && "errno" in error ? readProblem(error) : "it is not valid UTF-8"}`,
    );
  }
  if (password === "") throw invalidArgument(`passwordfile=${path}: it is empty`);
  return password;
}

type Credential = Extract<MetadataRecord, { kind: "UserScramCredentialRecord" }>["value"];

function buildCredentialRecord(
  { id, hash }: ScramMechanism,
  values: ReadonlyMap<string, string>,
  invalidArgument: FailureFactory,
): Credential {
  const name = values.get("name") ?? "";
  if (name === "") throw invalidArgument("the name is missing");
  const iterations = Number(values.get("iterations") ?? MIN_ITERATIONS);
  if (!Number.isInteger(iterations) || iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
    throw invalidArgument(`iterations must be a whole number from ${MIN_ITERATIONS} to ${MAX_ITERATIONS}`);
  }
  const salt = values.has("salt") ? decodeBase64Value("salt", values, invalidArgument) : randomBytes(SALT_BYTES);
  const password = values.get("password") ?? "";
  if (values.has("saltedpassword") === (password !== ""))
    throw invalidArgument("either password or saltedpassword is required");
  if (values.has("saltedpassword") && !values.has("salt")) throw invalidArgument("saltedpassword requires salt");
  const saltedPassword = values.has("saltedpassword")
    ? decodeBase64Value("saltedpassword", values, invalidArgument)
    : pbkdf2Sync(password, salt, iterations, KEY_BYTES[hash], hash);
  return { name, mechanism: id, iterations, salt, ...deriveScramKeys(new NodeSecrets(), hash, saltedPassword) };
}

function decodeBase64Value(
  key: string,
  values: ReadonlyMap<string, string>,
  invalidArgument: FailureFactory,
): Uint8Array {
  const text = values.get(key) ?? "";
  if (text === "" || !BASE64.test(text)) throw invalidArgument(`${key} must be in base64`);
  return Buffer.from(text, "base64");
}
