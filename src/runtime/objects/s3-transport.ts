import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import { AwsV4Signer } from "aws4fetch";
import type { S3Keys, S3Settings } from "../../core/config/s3-settings.ts";
import { proxyFor, tunnelStatusOf } from "../http/proxy.ts";
import { performance, setTimeout, wallMs } from "../time/real-time.ts";
import { fetchCredentials } from "./s3-credential-sources.ts";
import { CredentialCache } from "./s3-credentials.ts";
import { connectionError, responseError, S3Error } from "./s3-errors.ts";
import { limitUsedBuffers } from "./used-buffers.ts";

/** Time without any data after which a request fails, in ms. */
const SILENCE_MS = 30_000;
/** Longest pause before each retry, in ms. The pause is between half of this and all of it. */
const RETRY_PAUSES_MS = [100, 200, 400, 800, 1600, 3200];
/** Time since the first attempt after which no retry starts, in ms. */
const RETRY_LIMIT_MS = 70_000;
const MAX_SIGNING_KEYS = 16;
/** Maximum size of a response that is not an object or a list, in bytes. */
export const MAX_STATUS_BYTES = 1048576;

export interface S3Request {
  readonly method: string;
  /** Key of the object; empty for the bucket. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

/** Reads a successful response to its end. `what` names the request, for errors. */
export type ResponseReader<T> = (response: IncomingMessage, what: string) => Promise<T>;

/** Sends signed requests to one bucket. It never follows redirects. */
export class S3Transport {
  readonly settings: S3Settings;
  private readonly isSecure: boolean;
  private readonly credentials: CredentialCache;
  private readonly signingKeys = new Map<string, ArrayBuffer>();
  /** The connections, and the words that name their proxy in errors; null before the first request. */
  private route: { readonly agent: HttpAgent; readonly via: string } | null = null;

  constructor(settings: S3Settings) {
    this.settings = settings;
    this.isSecure = settings.bucketUrl.startsWith("https:");
    this.credentials = new CredentialCache(() => fetchCredentials(settings), wallMs);
  }

  /** Sends a request once, and again if its credentials turn out to be outdated. Throws an `S3Error`. */
  async send<T>(request: S3Request, read: ResponseReader<T>): Promise<T> {
    const keys = await this.credentials.current();
    try {
      return await this.sendWith(keys, request, read);
    } catch (error) {
      if (!(error as S3Error).rejectsCredentials || !(await this.credentials.replace(keys))) throw error;
      return this.sendWith(await this.credentials.current(), request, read);
    }
  }

  private async sendWith<T>(keys: S3Keys, request: S3Request, read: ResponseReader<T>): Promise<T> {
    const { settings } = this;
    const { method, key, query = {}, body } = request;
    const { agent, via } = this.connect();
    const address = `${settings.bucketUrl}/${key.split("/").map(encode).join("/")}`;
    const search = Object.entries(query).map(([name, value]) => `${name}=${encode(value)}`);
    const url = search.length === 0 ? address : `${address}?${search.join("&")}`;
    const what = `${method} ${address}${via}`;
    let abandon = (): void => {};
    try {
      const headers = await this.sign(keys, method, url, request.headers);
      if (body !== undefined) headers["content-length"] = String(body.length);
      const sent = (this.isSecure ? httpsRequest : httpRequest)(url, { method, headers, agent, timeout: SILENCE_MS });
      // A server may respond before it has the whole body, whose memory the caller then reuses.
      abandon = () => void (sent.writableFinished || sent.destroy());
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        sent.on("timeout", () => sent.destroy(new Error(`no response within ${SILENCE_MS} ms`)));
        sent.on("error", reject).on("response", resolve).end(body);
      });
      const status = response.statusCode ?? 0;
      if (status >= 200 && status < 300) return await read(response, what);
      const text = String(await readAll(response, MAX_STATUS_BYTES, what));
      throw responseError(what, { method, key, status, headers: response.headers, body: text }, settings);
    } catch (error) {
      if (error instanceof S3Error) throw error;
      const tunnelStatus = tunnelStatusOf(error);
      throw tunnelStatus === null ? connectionError(what, error, settings) : tunnelError(what, tunnelStatus);
    } finally {
      abandon();
    }
  }

  private async sign(
    keys: S3Keys,
    method: string,
    url: string,
    headers: S3Request["headers"],
  ): Promise<Record<string, string>> {
    const { accessKeyId, secretAccessKey, sessionToken } = keys;
    // The signer's own error would show the value.
    if (!/^[!-~]+$/.test(accessKeyId + (sessionToken ?? ""))) {
      const message = "the access key id or the session token contains spaces or characters outside ASCII";
      throw new S3Error(message, "Check the credentials", { isTransient: false });
    }
    if (this.signingKeys.size >= MAX_SIGNING_KEYS) this.signingKeys.clear();
    const scope = { region: this.settings.region, service: "s3", cache: this.signingKeys };
    const signer = new AwsV4Signer({ method, url, headers, accessKeyId, secretAccessKey, sessionToken, ...scope });
    return Object.fromEntries((await signer.sign()).headers);
  }

  private connect(): NonNullable<S3Transport["route"]> {
    if (this.route !== null) return this.route;
    try {
      const proxy = proxyFor(this.settings.bucketUrl, process.env);
      const agent =
        proxy?.createAgent({ keepAlive: true, timeout: SILENCE_MS }) ??
        new (this.isSecure ? HttpsAgent : HttpAgent)({ keepAlive: true });
      this.route = { agent, via: proxy === null ? "" : ` through ${proxy.name}` };
      return this.route;
    } catch (error) {
      throw new S3Error((error as Error).message, "Correct it, or add the server to NO_PROXY", { isTransient: false });
    }
  }
}

/** Repeats `work` with growing pauses while it throws a transient `S3Error`. */
export async function withRetries<T>(work: () => Promise<T>): Promise<T> {
  const limitMs = performance.now() + RETRY_LIMIT_MS;
  for (let retry = 0; ; retry++) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof S3Error) || !error.isTransient || retry === RETRY_PAUSES_MS.length) throw error;
      const pauseMs = Math.max(error.retryAfterMs, (RETRY_PAUSES_MS[retry] * (1 + Math.random())) / 2);
      if (performance.now() + pauseMs > limitMs) throw error;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
}

/** Returns the body of a response, in `memory` if it fits. Throws if it is incomplete, or longer than `maxBytes`. */
export async function readAll(
  response: IncomingMessage,
  maxBytes: number,
  what: string,
  memory: Uint8Array = new Uint8Array(0),
): Promise<Buffer> {
  const excess: Buffer[] = [];
  let [length, filled] = [0, 0];
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > maxBytes) throw protocolError(what, `more than ${maxBytes} bytes`);
    if (length > memory.length) excess.push(chunk);
    else {
      filled += chunk.copy(memory, filled);
      // Node allocates two buffers for each piece.
      limitUsedBuffers();
    }
  }
  const head = Buffer.from(memory.buffer, memory.byteOffset, filled);
  return excess.length === 0 ? head : Buffer.concat([head, ...excess]);
}

/** Returns the error for a response that S3 would not send. */
export function protocolError(what: string, response: string): S3Error {
  const advice = "Check that the endpoint is an S3 server, and that no proxy changes its responses";
  return new S3Error(`${what} returned ${response}`, advice, { isTransient: false });
}

function tunnelError(what: string, status: number): S3Error {
  const advice =
    status === 407
      ? "Check the user and the password in that variable"
      : "Check the proxy, or add the server to NO_PROXY";
  return new S3Error(`${what} failed: the proxy responded with status ${status}`, advice, {
    isTransient: status >= 500,
  });
}

/** Encodes a text as signatures require (RFC 3986). */
function encode(text: string): string {
  return encodeURIComponent(text).replace(/[!'()*]/g, (each) => `%${each.charCodeAt(0).toString(16).toUpperCase()}`);
}
