import type { Ports } from "../../core/ports/index.ts";
import { endOfString } from "../../schemas/json-text.ts";
import { Code, RegistryError } from "../errors.ts";
import { invalidField, JsonFields } from "../json-fields.ts";
import type { StoreRecord } from "../records.ts";
import type { RegistryState, StoredVersion } from "../state.ts";
import { contextOf, GLOBAL_CONTEXT, qualify, topicOf, withoutContext } from "../subject-names.ts";

/** Maximum number of JSON values in a request, in which the schema is one. Metadata is sorted and hashed. */
const MAX_BODY_VALUES = 10_000;

export type Operation = "Describe" | "Write" | "Delete" | "AlterConfigs";

/** The rights of a request's sender on a topic, or on the cluster if the topic is "". */
export interface Rights {
  allows(operation: Operation, topic: string): boolean;
  /** Throws a `RegistryError` if the operation is not allowed. If `isSecret`, only the audit log names the topic. */
  require(operation: Operation, topic: string, isSecret?: boolean): void;
}

export const ALL_RIGHTS: Rights = { allows: () => true, require: () => undefined };

/** A request whose address has been parsed. */
export interface RoutedRequest {
  /** Context that the path selects. */
  readonly context: string;
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly body: string;
  readonly rights: Rights;
}

export interface Environment {
  readonly ports: Pick<Ports, "patterns" | "random">;
  readonly clusterId: string;
  /** Memory that one response may take; unlimited by default. */
  readonly maxResponseBytes?: number;
}

/** One attempt to handle a request. A handler changes nothing itself, but adds to `records`. */
export class Call {
  readonly request: RoutedRequest;
  readonly state: RegistryState;
  readonly environment: Environment;
  readonly records: StoreRecord[] = [];
  /** Risks of a new version, which the broker logs once the records are committed. */
  readonly warnings: { readonly subject: string; readonly version: number; readonly reason: string }[] = [];

  constructor(request: RoutedRequest, state: RegistryState, environment: Environment) {
    this.request = request;
    this.state = state;
    this.environment = environment;
  }

  /** The subject in the path, even if it is an alias. Without a subject, the context. */
  get name(): string {
    return qualify(this.request.params.subject ?? "", this.request.context);
  }

  get subject(): string {
    return this.state.resolveAlias(this.name);
  }

  /** The version in the path; −1 for the latest. */
  get version(): number {
    const text = this.request.params.version;
    if (text === "-1" || text.toLowerCase() === "latest") return -1;
    if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) < 2 ** 31) return Number(text);
    throw new RegistryError(Code.invalidVersion, `Invalid version '${text}'. Use 1 to ${2 ** 31 - 1}, or "latest".`);
  }

  body(): JsonFields {
    if (this.request.body.trim() === "") throw new RegistryError(Code.missingBody, "The request needs a body.");
    requireFewValues(this.request.body);
    return JsonFields.parse(this.request.body);
  }

  option(name: string): string {
    return this.request.query.get(name) ?? "";
  }

  flag(name: string): boolean {
    return this.option(name).toLowerCase() === "true";
  }

  /** Returns the items that `offset` and `limit` select. */
  page<T>(items: readonly T[], maxLimit = Number.POSITIVE_INFINITY): T[] {
    const [offset, limit] = ["offset", "limit"].map((name) => {
      const value = Number(this.option(name));
      if (!Number.isInteger(value)) throw invalidField(name, this.option(name), "an integer");
      return Math.max(0, value);
    });
    return items.slice(offset, offset + Math.min(limit || maxLimit, maxLimit));
  }

  require(operation: Operation, subject: string): void {
    this.request.rights.require(operation, topicOf(subject), !this.mayName(subject));
  }

  /** Returns whether an error may name a subject. An alias or an id may lead to a subject that the sender cannot see. */
  private mayName(subject: string): boolean {
    return subject === this.name || subject === "" || this.maySee(subject);
  }

  /** Returns the default context and those in which the sender may see a subject; with Describe on the cluster, all. */
  visibleContexts(): ReadonlySet<string> {
    const { state } = this;
    if (this.maySee("")) return state.contexts;
    const subjects = state.subjectNames().filter((each) => contextOf(each) !== "" && this.maySee(each));
    return new Set(["", ...subjects.map(contextOf)]);
  }

  /** Returns whether the sender must not learn if a context exists. */
  isHidden(context: string): boolean {
    return context !== "" && context !== GLOBAL_CONTEXT && !this.maySee("") && !this.visibleContexts().has(context);
  }

  maySee(subject: string): boolean {
    return this.request.rights.allows("Describe", topicOf(subject));
  }

  /** Returns whether the sender may see the version's subject, or a schema that needs the version. */
  mayRead(version: StoredVersion): boolean {
    const users = new Set([version]);
    for (const each of users) {
      if (this.maySee(each.subject)) return true;
      for (const referrer of this.state.referrers(each)) users.add(referrer);
    }
    return false;
  }

  requireWritable(subject: string): void {
    const mode = this.state.effectiveMode(subject);
    if (mode === "READWRITE" || mode === "IMPORT") return;
    const what = subject === "" ? "The registry" : this.mayName(subject) ? `Subject '${subject}'` : "The subject";
    throw new RegistryError(Code.notPermitted, `${what} is in read-only mode (${mode}).`);
  }
}

/** Counts the values without parsing them, because parsing is part of the cost. */
function requireFewValues(json: string): void {
  const marks = /[",[{]/g;
  for (let values = 0, found = marks.exec(json); found !== null; found = marks.exec(json)) {
    if (found[0] === '"') marks.lastIndex = endOfString(json, found.index);
    else if (++values > MAX_BODY_VALUES)
      throw new RegistryError(Code.requestTooLarge, `The request has more than ${MAX_BODY_VALUES} JSON values.`);
  }
}

export function unknownSubject(subject: string): RegistryError {
  return new RegistryError(Code.unknownSubject, `Subject '${subject}' not found.`);
}

export function unknownVersion(version: number): RegistryError {
  return new RegistryError(Code.unknownVersion, `Version ${version} not found.`);
}

export function unknownSchema(id?: string): RegistryError {
  return new RegistryError(Code.unknownSchema, id === undefined ? "Schema not found" : `Schema ${id} not found`);
}

/** Throws a `RegistryError` unless data may be stored under this subject or context. */
export function requireValidName(name: string): void {
  if (name.length <= 1000 && !/\p{Cc}|^(:\.[^:]*:)?(__GLOBAL|__EMPTY)$|^:\*:|^:\.__GLOBAL:./u.test(name)) return;
  const rule = "It may have up to 1000 characters and no control characters; __GLOBAL and __EMPTY are reserved.";
  throw new RegistryError(Code.invalidSubject, `Invalid subject ${JSON.stringify(name.slice(0, 60))}. ${rule}`);
}

/** Throws a `RegistryError` if clients could not address a new subject, because URLs drop dot segments. */
export function requireAddressable(subject: string): void {
  const name = withoutContext(subject);
  if (name === "." || name === "..")
    throw new RegistryError(
      Code.invalidSubject,
      `Invalid subject "${name}". It cannot be "." or "..", because URLs cannot contain these names.`,
    );
}
