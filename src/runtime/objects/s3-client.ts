import type { S3Settings } from "../../core/config/s3-settings.ts";
import { md5Of, md5OfStream } from "./checksums.ts";
import { ignoreMissing, S3Error } from "./s3-errors.ts";
import {
  MAX_STATUS_BYTES,
  protocolError,
  type ResponseReader,
  readAll,
  type S3Request,
  S3Transport,
  withRetries,
} from "./s3-transport.ts";
import { textOf } from "./s3-xml.ts";

/** Maximum size of a response that is read into memory as a whole, in bytes. */
const MAX_BODY_BYTES = 268435456;
const PAGE_KEYS = 1000;

export interface ListedObject {
  /** The key, without the prefix that was listed. */
  readonly name: string;
  readonly bytes: number;
  /** Time of the last write by the server's clock, in ms since 1970. */
  readonly modifiedMs: number;
}

/** Reads the response to a change, and returns its ETag; "" if it has none. */
export const readEtag: ResponseReader<string> = async (response, what) => {
  await readAll(response, MAX_STATUS_BYTES, what);
  return response.headers.etag ?? "";
};

/** Returns whether an ETag has this value, with or without quotes. */
export function isEtagOf(etag: string, value: string): boolean {
  return etag.replaceAll('"', "").toLowerCase() === value;
}

/**
 * The objects of one bucket. All methods retry after transient errors, and throw an `S3Error`.
 *
 * Status 200 does not prove an upload, because some servers ignore checksum headers, or only echo them. An ETag that
 * equals our MD5 does, and any other object is read back. Retries are here, so that brokers, recovery and backups
 * cannot differ. Amazon's SDK only gets the credentials, which have many cases, while we need few requests of S3.
 */
export class S3Client {
  readonly settings: S3Settings;
  private readonly transport: S3Transport;

  constructor(settings: S3Settings) {
    this.settings = settings;
    this.transport = new S3Transport(settings);
  }

  /** Sends a request. A retry calls `read` again, even if a response broke off while it was read. */
  call<T>(request: S3Request, read: ResponseReader<T>): Promise<T> {
    return withRetries(() => this.transport.send(request, read));
  }

  /** Returns an object. It is read into `memory`, if it fits. */
  get(key: string, memory?: Uint8Array): Promise<Buffer> {
    return this.call({ method: "GET", key }, (response, what) => readAll(response, MAX_BODY_BYTES, what, memory));
  }

  /** Reads a part of an object. Returns the number of bytes, which is less than requested only at the end. */
  async readRange(key: string, position: number, into: Uint8Array): Promise<number> {
    if (into.length === 0) return 0;
    const read: ResponseReader<number> = async (response, what) => {
      // Some servers answer a range with status 200, so only this header shows that they applied it.
      const [, start = "0", total] = /^bytes (\d+)-\d+\/(\d+|\*)$/.exec(response.headers["content-range"] ?? "") ?? [];
      if (Number(start) !== position) {
        response.destroy();
        throw protocolError(what, "another range than the requested one");
      }
      let count = 0;
      for await (const chunk of response as AsyncIterable<Buffer>) {
        const taken = chunk.subarray(0, into.length - count);
        into.set(taken, count);
        count += taken.length;
        if (taken.length < chunk.length) break;
      }
      // The caller would take a short response for a truncated object.
      if (count < into.length && position + count < Number(total)) throw new Error("the response is incomplete");
      return count;
    };
    const range = `bytes=${position}-${position + into.length - 1}`;
    return this.call({ method: "GET", key, headers: { range } }, read).catch((error: S3Error) => {
      // The object ends before the range.
      if (error.status === 416) return 0;
      throw error;
    });
  }

  /** Stores an object, and verifies that the server has these bytes. */
  put(key: string, bytes: Uint8Array): Promise<void> {
    return this.store(key, bytes, {});
  }

  /** Like `put`, but returns false if the object exists, unless the server lacks conditional writes. */
  async create(key: string, bytes: Uint8Array): Promise<boolean> {
    try {
      await this.store(key, bytes, { "if-none-match": "*" });
    } catch (error) {
      if (!(error instanceof S3Error) || ![412, 501].includes(error.status)) throw error;
      if (error.status === 412) return false;
      await this.put(key, bytes);
    }
    return true;
  }

  private store(key: string, body: Uint8Array, firstConditions: Record<string, string>): Promise<void> {
    const md5 = md5Of(body);
    let conditions = firstConditions;
    return withRetries(async () => {
      const headers = { ...conditions, "content-md5": md5.toString("base64") };
      const etag = await this.transport.send({ method: "PUT", key, headers, body }, readEtag);
      if (isEtagOf(etag, md5.toString("hex"))) return;
      // The object is our own now, so a retry must replace it.
      conditions = {};
      // A server may ignore the checksum, and an encrypted object's ETag is not its MD5.
      if (!(await this.hasChecksum(key, md5))) throw this.damagedUpload(key);
    });
  }

  /** Reads an object, and returns whether it exists and has the checksum `md5`. */
  async hasChecksum(key: string, md5: Buffer): Promise<boolean> {
    const stored = await this.call({ method: "GET", key }, md5OfStream).catch(ignoreMissing);
    return stored?.equals(md5) === true;
  }

  damagedUpload(key: string): S3Error {
    const message = `the server accepted s3://${this.settings.bucket}/${key}, but does not return the bytes that were sent`;
    return new S3Error(message, "Check the server, the network and any proxy", { isTransient: true });
  }

  /** Removes an object, if it exists. */
  async remove(key: string): Promise<void> {
    await this.call({ method: "DELETE", key }, readEtag).catch(ignoreMissing);
  }

  /** Returns the server's time, in ms since 1970; 0 if it does not say. It needs only the right to list `prefix`. */
  timeMs(prefix: string): Promise<number> {
    const query = { "list-type": "2", "max-keys": "1", prefix };
    return this.call({ method: "GET", key: "", query }, async (response, what) => {
      await readPage(response, what);
      return Date.parse(response.headers.date ?? "") || 0;
    });
  }

  /** Lists all objects whose keys start with `prefix`, or at least the first `limit`. Never returns fewer. */
  async list(prefix: string, limit = Number.POSITIVE_INFINITY): Promise<ListedObject[]> {
    const found = new Map<string, ListedObject>();
    const maxKeys = Math.min(limit, PAGE_KEYS);
    const requested = new Set<string>();
    for (let from: Record<string, string> = { "list-type": "2" }; ;) {
      const query = { ...from, "max-keys": String(maxKeys), prefix };
      const page = await this.call({ method: "GET", key: "", query }, readPage);
      const invalid = (response: string): S3Error => protocolError(`GET ${this.settings.bucketUrl}/`, response);
      let [lastKey, count] = ["", 0];
      for (const [entry] of page.matchAll(/<Contents>.*?<\/Contents>/gs)) {
        const [key, size, time] = ["Key", "Size", "LastModified"].map((name) => textOf(entry, name));
        if (key === "" || !key.startsWith(prefix)) throw invalid(`a key that does not start with "${prefix}"`);
        found.set(key, { name: key.slice(prefix.length), bytes: Number(size), modifiedMs: Date.parse(time) });
        [lastKey, count] = [key, count + 1];
      }
      const [token, isTruncated] = ["NextContinuationToken", "IsTruncated"].map((name) => textOf(page, name).trim());
      const hasMore = isTruncated === "" ? token !== "" || count >= maxKeys : !/^false$/i.test(isTruncated);
      if (!hasMore || found.size >= limit) return [...found.values()];
      // A server that lacks version 2 of the request sends no token, and continues after a key.
      const next = token || textOf(page, "NextMarker") || lastKey;
      if (next === "" || requested.has(next)) throw invalid("an incomplete list, and no way to continue it");
      requested.add(next);
      from = token === "" ? { marker: next } : { "list-type": "2", "continuation-token": next };
    }
  }
}

const readPage: ResponseReader<string> = async (response, what) => {
  const page = String(await readAll(response, MAX_BODY_BYTES, what));
  if (page.includes("</ListBucketResult>")) return page;
  if (page.includes("<ListBucketResult")) throw new Error("the response is incomplete");
  // Other servers answer with status 200 too, and an empty list would be taken as a fact.
  throw protocolError(what, "no list of objects");
};
