// Reads the origin and the error from a dead letter's headers. The console's pages use this file too.

import { FORMATS, type HeaderNames } from "./formats.ts";
import { layoutOf, type Places } from "./header-layout.ts";

export interface Header {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

export interface TextHeader {
  readonly name: string;
  readonly text: string;
}

/** What a dead letter's headers say. Texts are empty, and numbers null, if their header is missing or invalid. */
export interface DeadLetterContext {
  readonly framework: string;
  readonly origin: { readonly topic: string; readonly partition: number | null; readonly offset: number | null };
  /** Timestamp of the record that failed, in ms since 1970. */
  readonly originTimestamp: number | null;
  /** Headers of two frameworks that name an origin; present only if either may be the later one. */
  readonly rivalHeaders?: readonly string[];
  /** Header that should have the key; present only if the dead letter's own key is another one. */
  readonly keyHeader?: string;
  /** Group or connector that gave up on the record. */
  readonly consumer: string;
  /** Outermost exception, with its message. */
  readonly exception: string;
  /** Class in which the framework has wrapped `exception`; absent if it has not. */
  readonly wrapper?: string;
  /** Innermost exception, with its message. */
  readonly cause: string;
  readonly stackTrace: string;
  /** Names of the headers that the framework has added. */
  readonly addedHeaders: readonly string[];
}

type LetterError = Pick<DeadLetterContext, "exception" | "wrapper" | "cause" | "stackTrace">;

export const NO_HEADERS = "(no dead-letter headers)";
export const UNKNOWN_ERROR = "(unknown error)";
const SPRING_NUMBER =
  /^((kafka_(dlt-)?|x-)original-(partition|offset|timestamp)|retry_topic-(attempts|\w+-timestamp))$/;
const NUMBER_OR_ID = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b|\b(?=[a-f]*\d)[\da-f]+\b|\d+\b/gi;
/** Text after which a short number names the kind of error. */
const BEFORE_CODE =
  /((status|code|sql.?state|errno|error|http(\/[\d.]+)?)( of| is| was)?[\s:="'([-]*|\bORA-|\b\d\dP)$/i;
/** Text around a number from 300 to 599 that makes it an HTTP status, as clients word it. */
const BEFORE_STATUS = /(^|(exception|\$\w+): |(returned|responded|response|received|got|failed)( with)?:? )[([]?$/i;
const AFTER_STATUS =
  /^[)\]]?:? \(?(bad|unauthorized|forbidden|conflict|too.many|unprocessable|internal|service|gateway|client.error|server.error)/i;
/** A line of a stack trace in Java or .NET, JavaScript or Python. A line of a message can begin with "at" too. */
const FRAME = /^\s+(at [^\s(.]+\.[^\s(]+ ?\(|at .*:\d+:\d+\)?\s*$|File "|\.\.\. \d+ )/;
const MAX_CODE_CHARS = 5;
const MAX_GROUP_CHARS = 200;
const MAX_COMPARED_BYTES = 80;
const MAX_LATEST_HEADERS = 32;
const UTF8 = new TextDecoder();

/** The latest header at each index. The next dead letter mostly has the same names, and many of the same texts. */
const latestHeaders: TextHeader[] = [];

/** Returns the decimal form of a header that is a big-endian integer, as Spring writes them; otherwise null. */
export function numberInHeader(name: string, value: Uint8Array | null, own: HeaderNames = {}): string | null {
  if (value === null || value.length === 0 || value.length > 8) return null;
  // Programs in other languages write these headers as text.
  if (isPrintable(value)) return null;
  if (!SPRING_NUMBER.test(name) && ![own.partition, own.offset, own.timestamp].flat().includes(name)) return null;
  let number = (value[0] << 24) >> 24;
  for (let at = 1; at < value.length; at++) number = number * 256 + value[at];
  if (Number.isSafeInteger(number)) return String(number);
  const unsigned = value.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  return String(BigInt.asIntN(value.length * 8, unsigned));
}

function isPrintable(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at++) if (bytes[at] < 0x20 || bytes[at] >= 0x7f) return false;
  return true;
}

export function textHeaders(headers: readonly Header[], own?: HeaderNames): TextHeader[] {
  return headers.map(({ key, value }, at) => {
    const latest = latestHeaders.at(at);
    const name = textOf(key, latest?.name);
    const text = value === null ? "" : (numberInHeader(name, value, own) ?? textOf(value, latest?.text));
    const header = name === latest?.name && text === latest.text ? latest : { name, text };
    if (at < MAX_LATEST_HEADERS) latestHeaders[at] = header;
    return header;
  });
}

/** Decodes UTF-8. Comparing short ASCII with the text that it probably is costs less than that. */
function textOf(bytes: Uint8Array, likely = ""): string {
  if (bytes.length !== likely.length || bytes.length > MAX_COMPARED_BYTES) return UTF8.decode(bytes);
  for (let at = 0; at < bytes.length; at++)
    if (bytes[at] !== likely.charCodeAt(at) || bytes[at] >= 0x80) return UTF8.decode(bytes);
  return likely;
}

/** Returns the context of the record's latest failure; null if it has no known headers, and none of `own`. */
export function deadLetterContext(headers: readonly TextHeader[], own?: HeaderNames): DeadLetterContext | null {
  const names = headers.map(({ name }) => name);
  const layout = layoutOf(names, own);
  if (layout === null) return null;
  const text = (places: readonly number[]): string => {
    for (const at of places) if (headers[at].text !== "") return headers[at].text;
    return "";
  };
  const number = (places: readonly number[]): number | null => {
    const digits = text(places);
    return /^\d{1,15}$/.test(digits) ? Number(digits) : null;
  };
  const { format, rivalHeaders, origin, addedHeaders } = layout;
  const ofValue = errorFrom(layout.error, text);
  return {
    framework: format.framework,
    // Wolverine names a topic by its URI.
    origin: {
      topic: text(origin.topic).replace("kafka://topic/", ""),
      partition: number(origin.partition),
      offset: number(origin.offset),
    },
    originTimestamp: number(origin.timestamp),
    consumer: text(origin.consumer),
    addedHeaders,
    ...(rivalHeaders && { rivalHeaders }),
    ...(format.keyHeader && { keyHeader: format.keyHeader }),
    ...(layout.keyError ? bothErrors(ofValue, errorFrom(layout.keyError, text)) : ofValue),
  };
}

function errorFrom(places: Places, text: (places: readonly number[]) => string): LetterError {
  const exception = errorText(text(places.exception), text(places.message));
  const stackTrace = text(places.stacktrace);
  const cause =
    lastCauseIn(stackTrace) ?? (errorText(text(places.causeException), text(places.causeMessage)) || exception);
  const wrapper = text(places.wrapper);
  return exception.startsWith(wrapper) ? { exception, cause, stackTrace } : { exception, wrapper, cause, stackTrace };
}

/** If both have failed, the key's error follows in the value's stack trace. */
function bothErrors(ofValue: LetterError, ofKey: LetterError): LetterError {
  if (ofKey.cause === "") return ofValue;
  if (ofValue.cause === "") return ofKey;
  const parts = [ofValue.stackTrace.trimEnd(), `The key failed too: ${ofKey.exception}`, ofKey.stackTrace];
  return { ...ofValue, stackTrace: parts.filter(Boolean).join("\n") };
}

function errorText(type: string, message: string): string {
  if (type === "" || message === "") return type + message;
  // Some handlers repeat the message after the exception's class.
  return type.includes(": ") ? type : `${type}: ${message}`;
}

/** Returns why the origin is not certain; null if it is. */
export function originDoubt(context: DeadLetterContext | null): string | null {
  const choices = context?.rivalHeaders?.map((name) => `--dlq-header topic=${name}`);
  return choices ? `Two headers name an origin, and either may be the later. Choose ${choices.join(" or ")}.` : null;
}

/** Returns whether a key or value in the dead letter is known to have the bytes of the original. */
export function copiesBytes({ framework }: DeadLetterContext): boolean {
  return FORMATS.some((each) => each.framework === framework && each.copiesBytes);
}

/** Returns whether a dead letter is known to have all the headers of the original. */
export function copiesHeaders({ framework }: DeadLetterContext): boolean {
  return FORMATS.some((each) => each.framework === framework && !each.omitsHeaders);
}

function lastCauseIn(stackTrace: string): string | undefined {
  const line = stackTrace.match(/^(?:Caused by|The key failed too): .+/gm)?.at(-1);
  return line?.slice(line.indexOf(": ") + 2);
}

/**
 * Returns the lines of a stack trace that are not frames, each without the words that introduce a cause in Java or
 * .NET. A message can have several lines.
 */
function errorLinesIn(stackTrace: string): string[] {
  return stackTrace
    .split(/\n| ---> /)
    .filter((line) => !FRAME.test(line))
    .map((line) => line.replace(/^(Caused by|The key failed too): /, ""));
}

/** Returns whether any exception in the chain contains `text`. A full class name matches only that class. */
export function mentionsError(context: DeadLetterContext | null, text: string): boolean {
  const { wrapper = "", exception = "", cause = "", stackTrace = "" } = context ?? {};
  const chain = [wrapper, exception, cause, ...errorLinesIn(stackTrace)].map((each) => each.toLowerCase());
  const wanted = text.toLowerCase();
  if (/^(\w+\.){2,}[\w$]*(exception|error)$/.test(wanted))
    return chain.some((each) => each.split(/[:\s]/, 1)[0] === wanted);
  return [errorGroup(context).toLowerCase(), ...chain].some((each) => each.includes(wanted));
}

/** Returns the name that similar errors share: the cause without its package, and with "#" for numbers and ids. */
export function errorGroup(context: DeadLetterContext | null): string {
  if (context === null) return NO_HEADERS;
  const [line] = context.cause.slice(0, 4 * MAX_GROUP_CHARS).split("\n");
  const name = line
    .replace(/^(?:[a-z]\w*\.)+(?=[A-Z])/, "")
    .replace(NUMBER_OR_ID, (found: string, at: number, all: string) =>
      isCode(found, all.slice(Math.max(0, at - 40), at), all.slice(at + found.length)) ? found : "#",
    );
  return name.slice(0, MAX_GROUP_CHARS).trim() || UNKNOWN_ERROR;
}

/** Returns whether a number tells errors apart, as a status does, rather than records. */
function isCode(number: string, before: string, after: string): boolean {
  if (/^E\d{4,5}$/.test(number) || (number.length <= MAX_CODE_CHARS && BEFORE_CODE.test(before))) return true;
  // "Order 404 not found" has an id, and "404 Not Found" a status.
  const isNamed = AFTER_STATUS.test(after) || /^\W{1,3}(Not Found|NOT_FOUND)/.test(after);
  return /^[345]\d\d$/.test(number) && (isNamed || BEFORE_STATUS.test(before));
}

/** Returns the headers that the record had before it failed. */
export function ownHeaders(headers: readonly Header[], context: DeadLetterContext | null): Header[] {
  return headers.filter(({ key }) => !context?.addedHeaders.includes(UTF8.decode(key)));
}

/** Returns the headers of a record in the origin, without those of an earlier failure. */
export function withoutEarlierFailure(headers: readonly Header[]): Header[] {
  if (headers.length === 0) return [];
  const context = deadLetterContext(textHeaders(headers));
  // Without an error, a header such as x-original-topic is the application's own.
  return ownHeaders(headers, context?.cause || context?.stackTrace ? context : null);
}

/** Formats the origin as TOPIC:PARTITION@OFFSET, as far as it is known. */
export function originText({ origin: { topic, partition, offset } }: DeadLetterContext): string {
  return partition === null ? topic : `${topic}:${partition}${offset === null ? "" : `@${offset}`}`;
}
