// Reads the origin and the error from a dead letter's headers. The console's pages use this file too.

import { FORMATS, type Format, HEADER_ROLES, type HeaderNames, type HeaderRole } from "./formats.ts";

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
const UTF8 = new TextDecoder();

/** Returns the decimal form of a header that is a big-endian integer, as Spring writes them; otherwise null. */
export function numberInHeader(name: string, value: Uint8Array | null, own: HeaderNames = {}): string | null {
  if (value === null || value.length === 0 || value.length > 8) return null;
  if (!SPRING_NUMBER.test(name) && ![own.partition, own.offset, own.timestamp].flat().includes(name)) return null;
  // Programs in other languages write these headers as text.
  if (value.every((byte) => byte >= 0x20 && byte < 0x7f)) return null;
  const unsigned = value.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  return String(BigInt.asIntN(value.length * 8, unsigned));
}

export function textHeaders(headers: readonly Header[], own?: HeaderNames): TextHeader[] {
  return headers.map(({ key, value }) => {
    const name = UTF8.decode(key);
    return { name, text: value === null ? "" : (numberInHeader(name, value, own) ?? UTF8.decode(value)) };
  });
}

/** Returns the context of the record's latest failure; null if it has no known headers, and none of `own`. */
export function deadLetterContext(headers: readonly TextHeader[], own: HeaderNames = {}): DeadLetterContext | null {
  const names = headers.map(({ name }) => name);
  const [format, rival] = formatsOf(names, own);
  if (format === undefined) return null;
  const [oldest, latest] = format.prepends ? [-1, 0] : [0, -1];
  const current = withoutEarlierCauses(headers, format);
  const namesOf = (role: HeaderRole): string[] => [...(own[role] ?? []), ...(format[role] ?? [])];
  const keyNamesOf = (role: HeaderRole): readonly string[] => format.keyError?.[role] ?? [];
  const text = (wanted: readonly string[], index = latest): string =>
    wanted.map((each) => current.filter(({ name }) => name === each).at(index)?.text).find(Boolean) ?? "";
  // Each retry topic may add another origin, and only the first is the application's own topic.
  const origin = (role: HeaderRole): string =>
    text(namesOf(role), names.some((name) => name === format.retried) ? oldest : latest);
  const number = (role: HeaderRole): number | null => (/^\d{1,15}$/.test(origin(role)) ? Number(origin(role)) : null);
  const [ofValue, ofKey] = [namesOf, keyNamesOf].map((of) => errorFrom((role) => text(of(role))));
  const added = [...HEADER_ROLES.flatMap(namesOf), ...HEADER_ROLES.flatMap(keyNamesOf)];
  return {
    framework: format.framework,
    // Wolverine names a topic by its URI.
    origin: {
      topic: origin("topic").replace("kafka://topic/", ""),
      partition: number("partition"),
      offset: number("offset"),
    },
    originTimestamp: number("timestamp"),
    ...(rival && { rivalHeaders: [rival, format].flatMap(({ topic = [] }) => topic) }),
    ...(format.keyHeader && { keyHeader: format.keyHeader }),
    consumer: origin("consumer"),
    ...bothErrors(ofValue, ofKey),
    addedHeaders: [...new Set(names.filter((name) => added.includes(name) || format.added?.test(name)))],
  };
}

/** An earlier failure's headers begin at the second exception. */
function withoutEarlierCauses(headers: readonly TextHeader[], { exception, optional }: Format): TextHeader[] {
  let failures = 0;
  return headers.filter(({ name }) => {
    if (exception?.includes(name)) failures++;
    return failures < 2 || !optional?.includes(name);
  });
}

function errorFrom(text: (role: HeaderRole) => string): LetterError {
  const [exception, stackTrace] = [errorText(text("exception"), text("message")), text("stacktrace")];
  const cause = causesIn(stackTrace).at(-1) ?? (errorText(text("causeException"), text("causeMessage")) || exception);
  const wrapper = text("wrapper");
  return { exception, ...(!exception.startsWith(wrapper) && { wrapper }), cause, stackTrace };
}

/** If both have failed, the key's error follows in the value's stack trace. */
function bothErrors(ofValue: LetterError, ofKey: LetterError): LetterError {
  if (ofKey.cause === "") return ofValue;
  if (ofValue.cause === "") return ofKey;
  const parts = [ofValue.stackTrace.trimEnd(), `The key failed too: ${ofKey.exception}`, ofKey.stackTrace];
  return { ...ofValue, stackTrace: parts.filter(Boolean).join("\n") };
}

/** Returns the format of the latest failure, and a second one if the order of the headers leaves that open. */
function formatsOf(names: readonly string[], own: HeaderNames): (Format | undefined)[] {
  const known = names
    .flatMap((name) => FORMATS.filter(({ topic }) => topic?.includes(name)))
    .filter(({ marker }) => marker === undefined || names.includes(marker));
  const hasOwn = Object.values(own).some((each) => each.some((name) => names.includes(name)));
  const application = hasOwn ? { framework: "application" } : undefined;
  // A record may have inherited the headers of an earlier failure, whose offset does not belong to the user's topic.
  const chosen = own.topic?.find((name) => names.includes(name));
  if (chosen !== undefined) return [known.find(({ topic }) => topic?.includes(chosen)) ?? application];
  const [first, last] = [known.at(0), known.at(-1)];
  return first?.prepends && first !== last ? [last, first] : [last ?? application];
}

function errorText(type: string, message: string): string {
  // Some handlers repeat the message after the exception's class.
  return type.includes(": ") ? type : [type, message].filter(Boolean).join(": ");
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

function causesIn(stackTrace: string): string[] {
  return Array.from(stackTrace.matchAll(/^(?:Caused by|The key failed too): (.+)/gm), ([, cause]) => cause);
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
  const context = deadLetterContext(textHeaders(headers));
  // Without an error, a header such as x-original-topic is the application's own.
  return ownHeaders(headers, context?.cause || context?.stackTrace ? context : null);
}

/** Formats the origin as TOPIC:PARTITION@OFFSET, as far as it is known. */
export function originText({ origin: { topic, partition, offset } }: DeadLetterContext): string {
  return partition === null ? topic : `${topic}:${partition}${offset === null ? "" : `@${offset}`}`;
}
