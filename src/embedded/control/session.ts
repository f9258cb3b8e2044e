import { parseExactJson, toExactJson } from "../../core/base/exact-json.ts";
import { messageOf } from "../../runtime/failure.ts";
import { asHoldfastError, formatValue, HoldfastError, shortened } from "../error.ts";
import { Holdfast } from "../holdfast.ts";
import { invalidValue, isPlainObject } from "../options.ts";
import { withTimeLeft } from "../waiting/test-time.ts";
import { MAX_ATTACHED_BYTES } from "./framing.ts";
import { Handles } from "./handles.ts";
import { METHODS, type Method, ROOT_METHODS } from "./methods.ts";
import type { Attachments } from "./record-forms.ts";
import { withoutNulls } from "./wire-records.ts";

/** The error codes of JSON-RPC 2.0. */
const RpcCode = { parse: -32700, request: -32600, method: -32601, params: -32602, internal: -32603, failed: -32000 };

/** Maximum length of an error's message and stack, which may quote names from the request. */
const MAX_ERROR_LENGTH = 10_000;
/** Maximum nesting of parameters. Code that formats or converts a value is recursive. */
const MAX_DEPTH = 100;
/** The id of a request, if only `jsonrpc` and `method` precede it. */
const LEADING_ID = /^\s*\{(?:\s*"(?:jsonrpc|method)"\s*:\s*"[\w.]*"\s*,)*\s*"id"\s*:\s*(0|[1-9]\d*|"[\w.-]*")\s*,/;
/** Parameters for which callers pass their largest integer to mean "no limit". */
const LIMIT = /Ms$|^times$/;

type Id = string | number | bigint | null;
type Send = (line: string, attached?: Uint8Array) => void;

/** A message that does not reach the embedded API. */
class RpcError extends HoldfastError {
  readonly rpcCode: number;

  constructor(rpcCode: number, message: string) {
    super(rpcCode === RpcCode.method ? "UNSUPPORTED" : "INVALID_ARGUMENT", message);
    this.rpcCode = rpcCode;
  }
}

/** The attachments of a call, and the bytes for its next message. */
class CallAttachments implements Attachments {
  readonly received: Uint8Array | undefined;
  private next: Uint8Array | undefined;

  constructor(received: Uint8Array | undefined) {
    this.received = received;
  }

  readonly attach = (bytes: Uint8Array): null => {
    if (bytes.length > MAX_ATTACHED_BYTES)
      throw new HoldfastError("FAILED", `The records have more than ${MAX_ATTACHED_BYTES} bytes. Read fewer at once.`);
    this.next = bytes;
    return null;
  };

  take(): Uint8Array | undefined {
    const { next } = this;
    this.next = undefined;
    return next;
  }
}

/** Serves JSON-RPC 2.0 to one caller. Requests run concurrently, so that a wait does not block a fault. */
export class ControlSession {
  private readonly send: Send;
  private readonly handles = new Handles();
  /** Calls without a target, which may be starting a cluster that has no handle yet. */
  private readonly rootCalls = new Set<unknown>();
  /** Callbacks for the responses to `where` requests, by id. */
  private readonly questions = new Map<unknown, (result: unknown) => void>();
  private readonly closing = new AbortController();
  private questionCount = 0;

  constructor(send: Send) {
    this.send = send;
  }

  /** Rejects the line that begins with `start`. The response has its id if possible, because a caller waits for it. */
  reject(start: string, problem: string): void {
    const id = parseExactJson(LEADING_ID.exec(start)?.[1] ?? "null") as Id;
    this.send(errorLine(id, new RpcError(RpcCode.request, `${problem} Send the records in several requests.`)));
  }

  /** Handles one line of input. Resolves once its response, if any, is sent. */
  async receive(line: string, attached?: Uint8Array): Promise<void> {
    const text = line.trim();
    if (text === "") return;
    let message: unknown;
    try {
      message = parseExactJson(text);
    } catch {
      // V8's message has an excerpt, which could show a password.
      return this.send(errorLine(null, new RpcError(RpcCode.parse, "Invalid JSON. Send one message per line.")));
    }
    if (Array.isArray(message) && message.length > 0) {
      const responses = await Promise.all(message.map((each) => this.respond(each, null)));
      const joined = responses.filter((each) => each !== null).join(",");
      if (joined !== "") this.send(`[${joined}]`);
    } else {
      const attachments = new CallAttachments(attached);
      const response = await this.respond(message, attachments);
      if (response !== null) this.send(response, attachments.take());
    }
  }

  /** Stops all clusters, including those that are still starting. */
  async close(): Promise<void> {
    this.closing.abort(new HoldfastError("STOPPED", "The session has ended."));
    await Promise.allSettled(this.rootCalls);
    await this.handles.releaseAll();
  }

  /** Returns the response to a message; null for a notification or a response. */
  private async respond(message: unknown, attachments: CallAttachments | null): Promise<string | null> {
    const { jsonrpc, id, method, params = {}, result, error } = isPlainObject(message) ? message : Object.create(null);
    if (method === undefined && (result !== undefined || error !== undefined)) {
      this.questions.get(id)?.(result);
      return null;
    }
    const hasId = ["string", "number", "bigint"].includes(typeof id) || id === null;
    if (jsonrpc !== "2.0" || typeof method !== "string" || !(hasId || id === undefined)) {
      const text = 'Invalid request. Send an object such as {"jsonrpc":"2.0","id":1,"method":"start"}.';
      return errorLine(hasId ? id : null, new RpcError(RpcCode.request, text));
    }
    try {
      const value = await this.call(id, method, params, attachments);
      return hasId ? toExactJson({ jsonrpc, id, result: value ?? null }) : null;
    } catch (failure) {
      return hasId ? errorLine(id, asHoldfastError(failure, "INVALID_ARGUMENT")) : null;
    }
  }

  private async call(request: Id, name: string, given: unknown, attachments: CallAttachments | null): Promise<unknown> {
    if (!isPlainObject(given)) throw new RpcError(RpcCode.params, "`params` must be an object with named parameters.");
    const deep = Object.keys(given).find((each) => isDeeperThan(MAX_DEPTH, given[each]));
    if (deep !== undefined)
      throw new RpcError(RpcCode.params, `The parameter ${formatValue(deep)} has more than ${MAX_DEPTH} levels.`);
    for (const [field, value] of Object.entries(given))
      if (typeof value === "bigint" && LIMIT.test(field)) given[field] = Number(value);
    const { target, timeLeftMs = Infinity, ...params } = withoutNulls(given);
    if (typeof timeLeftMs !== "number")
      throw invalidValue("`timeLeftMs`", timeLeftMs, "a number of milliseconds", "INVALID_ARGUMENT");
    const entry = target === undefined ? null : this.handles.get("`target`", target);
    const methods = (entry === null ? ROOT_METHODS : METHODS[entry.kind]) as Record<string, Method<unknown>>;
    if (!Object.hasOwn(methods, name)) {
      const known = `The methods ${entry === null ? "without a `target`" : `of ${target}`} are ${Object.keys(methods).join(", ")}.`;
      throw new RpcError(RpcCode.method, `Unknown method ${formatValue(name)}. ${known}`);
    }
    // Each call has at most one open question, because a wait tests its records in order.
    let question = "";
    const where = (fields: object): Promise<unknown> =>
      new Promise((resolve) => {
        this.questions.delete(question);
        question = `where-${++this.questionCount}`;
        this.questions.set(question, resolve);
        const message = { jsonrpc: "2.0", id: question, method: "where", params: { request, ...fields } };
        this.send(toExactJson(message), attachments?.take());
      });
    const context = { handles: this.handles, closing: this.closing.signal, attachments, where };
    const running = withTimeLeft(timeLeftMs, () => methods[name](entry?.value ?? Holdfast, params, context));
    if (entry === null) this.rootCalls.add(running);
    try {
      return await running;
    } finally {
      this.rootCalls.delete(running);
      this.questions.delete(question);
    }
  }
}

function isDeeperThan(levels: number, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((each) => isDeeperThan(levels - 1, each));
}

function errorLine(id: Id, cause: unknown): string {
  const isExpected = cause instanceof HoldfastError;
  const code = cause instanceof RpcError ? cause.rpcCode : isExpected ? RpcCode.failed : RpcCode.internal;
  const stack = (cause as Error | null)?.stack;
  const data = isExpected
    ? { code: cause.code }
    : { code: "FAILED", stack: stack && shortened(stack, MAX_ERROR_LENGTH) };
  const message = shortened(messageOf(cause), MAX_ERROR_LENGTH);
  return toExactJson({ jsonrpc: "2.0", id, error: { code, message, data } });
}
