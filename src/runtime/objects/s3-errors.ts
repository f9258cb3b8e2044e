import type { IncomingHttpHeaders } from "node:http";
import type { S3Settings } from "../../core/config/s3-settings.ts";
import { wallMs } from "../time/real-time.ts";
import { textOf } from "./s3-xml.ts";

/** Errors with a status below 500 after which the same request may succeed. */
const TRANSIENT_CODES = [
  ...["RequestTimeout", "IncompleteBody", "BadDigest", "ConditionalRequestConflict", "OperationAborted"],
  ...["SlowDown", "Throttling", "ThrottlingException", "KMS.ThrottlingException", "InternalError"],
];
const EXPIRED_CODES = ["ExpiredToken", "TokenRefreshRequired"];
const MAX_MESSAGE_LENGTH = 300;

interface Details {
  readonly isTransient: boolean;
  readonly isFull?: boolean;
  readonly status?: number;
  readonly code?: string;
  readonly retryAfterMs?: number;
}

/** A failed request to S3. Neither the message nor the advice contains a secret, or ends with a full stop. */
export class S3Error extends Error {
  readonly advice: string;
  /** Whether the request may succeed if it is sent again. */
  readonly isTransient: boolean;
  /** Whether the server is out of space, or the bucket or user is over a quota. */
  readonly isFull: boolean;
  /** Status of the response; 0 if the error is not a response. */
  readonly status: number;
  /** S3's name of the error, such as NoSuchKey; empty if the response has none. */
  readonly code: string;
  /** Delay that the server has requested, in ms. */
  readonly retryAfterMs: number;

  constructor(message: string, advice: string, details: Details) {
    super(message);
    const { isTransient, isFull = false, status = 0, code = "", retryAfterMs = 0 } = details;
    this.isFull = isFull;
    this.advice = advice;
    this.isTransient = isTransient;
    this.status = status;
    this.code = code;
    this.retryAfterMs = retryAfterMs;
  }

  /** Whether newer credentials from the same source may be accepted. */
  get rejectsCredentials(): boolean {
    return [...EXPIRED_CODES, "InvalidToken", "InvalidAccessKeyId", "SignatureDoesNotMatch"].includes(this.code);
  }
}

export interface ErrorResponse {
  readonly method: string;
  /** The key of the request; empty for the bucket. */
  readonly key: string;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export function ignoreMissing(error: unknown): null {
  if (error instanceof S3Error && error.code === "NoSuchKey") return null;
  throw error;
}

/** Returns another program's text as part of one line. */
export function quoted(text: string): string {
  return text
    .replace(/[\s\p{C}]+/gu, " ")
    .slice(0, MAX_MESSAGE_LENGTH)
    .replace(/^ |[. ]+$/g, "");
}

/** Returns the error for a server's response. `what` names the request. */
export function responseError(what: string, response: ErrorResponse, settings: S3Settings): S3Error {
  const { status, headers, body } = response;
  const code = /^[\w.]{1,80}$/.exec(textOf(body, "Code"))?.[0] ?? "";
  const text = quoted(textOf(body, "Message"));
  const isFull = meansFull(response, `${code} ${text}`);
  const isTransient =
    !isFull && ((status >= 500 && status !== 501) || [408, 429].includes(status) || TRANSIENT_CODES.includes(code));
  const message = `${what} failed with status ${status} ${code}`.trim() + (text === "" ? "" : ` (${text})`);
  const retryAfterMs = Number(/^\d+$/.exec(headers["retry-after"] ?? "")?.[0] ?? 0) * 1000;
  const advice = isFull
    ? "The server is out of space, or a quota is used up"
    : (credentialAdvice(code, settings) ?? adviceFor(code, response, settings, isTransient));
  return new S3Error(message, advice, { isTransient, isFull, status, code, retryAfterMs });
}

/** Amazon S3 has no quotas, so each other server has its own status and words for them. */
function meansFull({ method, status }: ErrorResponse, words: string): boolean {
  if (method === "GET" || [429, 503].includes(status)) return false;
  return status === 507 || (/quota|storage.cap/i.test(words) && !/throttl|\brate|KMS/i.test(words));
}

/** Returns the error for a request that got no complete response. */
export function connectionError(what: string, error: unknown, { names }: S3Settings): S3Error {
  const { message, code = "" } = error as NodeJS.ErrnoException;
  const failure = (advice: string, isTransient: boolean): S3Error =>
    new S3Error(`${what} failed: ${quoted(message || code)}`, advice, { isTransient });
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return failure(`The server's certificate is for another name; check ${names.endpoint} and the path style`, false);
  if (/^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/.test(code))
    return failure("Check the dates of the server's certificate, and this machine's clock", false);
  if (/SELF_SIGNED|UNABLE_TO_(VERIFY|GET_ISSUER)/.test(code))
    return failure("To trust a private certificate authority, set NODE_EXTRA_CA_CERTS to its certificate", false);
  if (/wrong.version.number/i.test(message))
    return failure(`The server does not use TLS; check ${names.endpoint}`, false);
  return failure(`Check the server, the network and any proxy, and ${names.endpoint} or ${names.region}`, true);
}

function credentialAdvice(code: string, { credentials, names }: S3Settings): string | null {
  const { kind } = credentials;
  const either = (forKeys: string, forSource: string): string =>
    kind === "keys" ? forKeys : `The credentials from ${names.source}=${kind} ${forSource}`;
  if (EXPIRED_CODES.includes(code))
    return either(
      `The session token has expired; renew ${names.sessionToken} and its keys`,
      "have expired; renew them",
    );
  if (code === "InvalidToken")
    return either(`Check that ${names.sessionToken} belongs to the keys`, "have an invalid session token");
  if (code === "InvalidAccessKeyId")
    return either(
      `The server does not know ${names.accessKeyId}. Temporary keys also need ${names.sessionToken}`,
      `are unknown to this server; check ${names.endpoint} and ${names.region}`,
    );
  if (code === "SignatureDoesNotMatch")
    return either(`Check that ${names.secretAccessKey} belongs to ${names.accessKeyId}`, "have a wrong secret key");
  return null;
}

function adviceFor(code: string, response: ErrorResponse, settings: S3Settings, isTransient: boolean): string {
  const { method, key, status, headers, body } = response;
  const { bucket, names, credentials } = settings;
  if (code === "RequestTimeTooSkewed") {
    const minutes = Math.round((wallMs() - Date.parse(headers.date ?? "")) / 60_000);
    const gap = minutes
      ? `, which is ${Math.abs(minutes)} minutes ${minutes > 0 ? "ahead of" : "behind"} the server's`
      : "";
    return `Set this machine's clock${gap}`;
  }
  if (code === "BadDigest") return "The data was changed on its way; check the network and any proxy";
  if (code === "SlowDown" || status === 429) return "The server limits the rate of requests; try again later";
  if (isTransient) return "Try again later";
  if (status === 407) return "Check the user and the password in the proxy's variable";
  if (code.startsWith("KMS.") || /\bkms:/.test(body)) return "Check the bucket's KMS key, and the right to use it";
  if (code === "InvalidObjectState") return "The object is archived; restore it, and exclude the prefix from archiving";
  if (code === "NoSuchKey") return "Check that no lifecycle rule or other program removes objects";
  if (code === "NoSuchUpload") return "Check that no lifecycle rule or other program aborts uploads in progress";
  if (code === "NoSuchBucket") return `Create the bucket ${bucket}, or correct ${names.bucket}`;
  const region = quoted(String(headers["x-amz-bucket-region"] ?? textOf(body, "Region")));
  if (region !== "" && region !== settings.region) return `The bucket is in ${region}; set ${names.region} to that`;
  if (status === 403) {
    const right = key === "" ? "ListBucket" : ({ GET: "GetObject", DELETE: "DeleteObject" }[method] ?? "PutObject");
    const source = credentials.kind === "keys" ? names.accessKeyId : `${names.source}=${credentials.kind}`;
    return `The credentials of ${source} need the right s3:${right} in the bucket ${bucket}`;
  }
  if (status === 501) return "The server lacks a feature of S3 that Holdfast needs";
  return `Check that ${names.endpoint} and ${names.region} fit the bucket ${bucket}`;
}
