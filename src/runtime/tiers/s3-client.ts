import { createHash } from "node:crypto";
import { type ClientRequest, Agent as HttpAgent, type IncomingMessage, request } from "node:http";
import { Agent as HttpsAgent } from "node:https";
import { AwsV4Signer } from "aws4fetch";
import type { S3Settings } from "../../core/config/tiered-storage.js";

/** Time without any data after which a request fails, in ms. */
const SILENCE_MS = 30_000;
const MAX_ERROR_BYTES = 65536;
/** Maximum size of a response that is read into memory as a whole, in bytes. */
export const MAX_BODY_BYTES = 268435456;

/** A response with an error status. */
export class S3Error extends Error {
  readonly status: number;
  /** S3's name of the error, such as NoSuchKey; empty if the response has none. */
  readonly code: string;

  constructor(what: string, status: number, body: string) {
    const code = /<Code>(\w{1,80})<\/Code>/.exec(body)?.[1] ?? "";
    super(`${what} failed with status ${status} ${code}`.trim());
    this.status = status;
    this.code = code;
  }
}

export interface BucketAccess extends Pick<S3Settings, "bucketUrl" | "region" | "accessKeyId" | "secretAccessKey"> {
  readonly sessionToken?: string;
}

/** A request whose body the caller writes. */
export interface S3Request {
  readonly body: ClientRequest;
  /** Resolves if the status is a success. The caller must read the response to its end. */
  readonly response: Promise<IncomingMessage>;
}

export interface ListedObject {
  /** The key, without the prefix that was listed. */
  readonly name: string;
  readonly bytes: number;
  /** Time of the last write by the server's clock, in ms since 1970. */
  readonly modifiedMs: number;
}

/** Sends signed requests to one bucket. It never retries, and never follows redirects. */
export class S3Client {
  private readonly settings: BucketAccess;
  private readonly agent: HttpAgent;
  private readonly signingKeys = new Map<string, ArrayBuffer>();

  constructor(settings: BucketAccess) {
    this.settings = settings;
    this.agent = new (settings.bucketUrl.startsWith("https:") ? HttpsAgent : HttpAgent)({ keepAlive: true });
  }

  /** Starts a request. `target` is an object's key, or a query that begins with "?". */
  async begin(method: string, target: string, headers: Record<string, string> = {}): Promise<S3Request> {
    const { bucketUrl, region, accessKeyId, secretAccessKey, sessionToken } = this.settings;
    const url = `${bucketUrl}/${target}`;
    const credentials = { region, accessKeyId, secretAccessKey, sessionToken, service: "s3", cache: this.signingKeys };
    const signed = await new AwsV4Signer({ method, url, headers, ...credentials }).sign();
    const { agent } = this;
    const body = request(url, { method, headers: Object.fromEntries(signed.headers), agent, timeout: SILENCE_MS });
    const what = `${method} ${url}`;
    const response = new Promise<IncomingMessage>((resolve, reject) => {
      body.on("timeout", () => body.destroy(new Error(`no response within ${SILENCE_MS} ms`)));
      body.on("error", (error: NodeJS.ErrnoException) =>
        reject(new Error(`${what} failed: ${error.message || error.code}`)),
      );
      body.on("response", (message) => {
        const status = message.statusCode ?? 0;
        if (status >= 200 && status < 300) resolve(message);
        else readAll(message, MAX_ERROR_BYTES).then((text) => reject(new S3Error(what, status, String(text))), reject);
      });
    });
    return { body, response };
  }

  /** Sends a request, and returns the response without reading it. */
  async open(
    method: string,
    target: string,
    headers: Record<string, string> = {},
    bytes?: Uint8Array,
  ): Promise<IncomingMessage> {
    const { body, response } = await this.begin(method, target, headers);
    body.end(bytes);
    return response;
  }

  async get(target: string): Promise<Buffer> {
    return readAll(await this.open("GET", target), MAX_BODY_BYTES);
  }

  async put(key: string, bytes: Uint8Array, conditions: Record<string, string> = {}): Promise<void> {
    const md5 = createHash("md5").update(bytes).digest("base64");
    const headers = { ...conditions, "content-length": String(bytes.length), "content-md5": md5 };
    await readAll(await this.open("PUT", key, headers, bytes), MAX_ERROR_BYTES);
  }

  /** Like `put`, but leaves an existing object unchanged, unless the server lacks conditional writes. */
  async create(key: string, bytes: Uint8Array): Promise<void> {
    try {
      await this.put(key, bytes, { "if-none-match": "*" });
    } catch (error) {
      if (!(error instanceof S3Error) || ![412, 501].includes(error.status)) throw error;
      if (error.status === 501) await this.put(key, bytes);
    }
  }

  /** Removes an object, if it exists. */
  async remove(key: string): Promise<void> {
    await this.open("DELETE", key).then((response) => readAll(response, MAX_ERROR_BYTES), ignoreMissing);
  }

  /** Lists the objects whose keys start with `prefix`. With `limit`, returns only the first page of that size. */
  async list(prefix: string, limit?: number): Promise<ListedObject[]> {
    const found: ListedObject[] = [];
    const query = new URLSearchParams({ "list-type": "2", "max-keys": String(limit ?? 1000), prefix });
    for (;;) {
      const page = String(await this.get(`?${query}`));
      // Other servers answer with status 200 too, and an empty list would be taken as a fact.
      if (!page.includes("</ListBucketResult>")) throw new Error(`${this.settings.bucketUrl} sent no list of objects`);
      for (const [entry] of page.matchAll(/<Contents>.*?<\/Contents>/gs)) {
        const [key, size, time] = ["Key", "Size", "LastModified"].map((name) => textOf(entry, name));
        found.push({ name: key.slice(prefix.length), bytes: Number(size), modifiedMs: Date.parse(time) });
      }
      const token = textOf(page, "NextContinuationToken");
      if (token === "" || limit !== undefined) return found;
      query.set("continuation-token", token);
    }
  }
}

function textOf(xml: string, element: string): string {
  return new RegExp(`<${element}>([^<]*)<`).exec(xml)?.[1].replaceAll("&amp;", "&") ?? "";
}

/** Returns whether a request may succeed if it is sent again. */
export function isTransient(error: unknown): boolean {
  if (!(error instanceof S3Error)) return true;
  return error.status >= 500 || [408, 429].includes(error.status) || error.code === "RequestTimeout";
}

export function ignoreMissing(error: unknown): null {
  if (error instanceof S3Error && error.code === "NoSuchKey") return null;
  throw error;
}

/** Returns the body of a response. Throws if it is incomplete, or longer than `maxBytes`. */
export async function readAll(response: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > maxBytes) throw new Error(`a response of the S3 server has more than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
