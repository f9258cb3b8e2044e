import { createHash } from "node:crypto";
import { md5Of } from "./checksums.ts";
import { isEtagOf, readEtag, type S3Client } from "./s3-client.ts";
import { responseError, type S3Error } from "./s3-errors.ts";
import { MAX_STATUS_BYTES, protocolError, readAll } from "./s3-transport.ts";
import { element, textOf } from "./s3-xml.ts";

/** Size of all parts but the last. S3 requires at least 5 MiB. */
export const PART_BYTES = 8388608;

/**
 * Uploads an object of a known size, in parts if it is large. A request begins only when its whole body is in
 * memory, so it has a checksum, can be repeated, and never waits for the writer.
 *
 * The price is a part's memory for each upload, and the parts that a killed broker leaves to a lifecycle rule. A single
 * request would have to read a segment twice, and could not be throttled without staying open.
 */
export class S3Upload {
  private readonly client: S3Client;
  private readonly key: string;
  private readonly sizeBytes: number;
  private readonly buffer: Buffer;
  private readonly whole = createHash("md5");
  private readonly parts: { readonly etag: string; readonly md5: Buffer }[] = [];
  private part = createHash("md5");
  private buffered = 0;
  private written = 0;
  /** Id of the multipart upload; null if none is in progress. */
  private uploadId: string | null = null;

  constructor(client: S3Client, key: string, sizeBytes: number) {
    this.client = client;
    this.key = key;
    this.sizeBytes = sizeBytes;
    this.buffer = Buffer.allocUnsafe(Math.min(sizeBytes, PART_BYTES));
  }

  async write(bytes: Uint8Array): Promise<void> {
    this.written += bytes.length;
    if (this.written > this.sizeBytes) throw this.wrongSize();
    for (let at = 0; at < bytes.length;) {
      if (this.buffered === PART_BYTES) await this.sendPart();
      const taken = bytes.subarray(at, at + PART_BYTES - this.buffered);
      this.buffer.set(taken, this.buffered);
      // Hashing a whole part at once would stall the broker's event loop.
      if (this.sizeBytes > PART_BYTES) for (const hash of [this.part, this.whole]) hash.update(taken);
      this.buffered += taken.length;
      at += taken.length;
    }
  }

  /** Makes the object visible, and verifies that the server has the bytes that were written. */
  async finish(): Promise<void> {
    const { client, key, parts } = this;
    if (this.written !== this.sizeBytes) throw this.wrongSize();
    if (this.sizeBytes <= PART_BYTES) return client.put(key, this.buffer);
    const uploadId = await this.sendPart();
    const list = parts.map(
      ({ etag }, index) => `<Part>${element("PartNumber", index + 1)}${element("ETag", etag)}</Part>`,
    );
    const body = Buffer.from(`<CompleteMultipartUpload>${list.join("")}</CompleteMultipartUpload>`);
    const etag = await this.post({ uploadId }, body, "ETag").catch((error: S3Error) => {
      // An attempt whose response was lost may have completed the upload.
      if (error.code === "NoSuchUpload") return "";
      throw error;
    });
    this.uploadId = null;
    const expected = `${md5Of(Buffer.concat(parts.map(({ md5 }) => md5))).toString("hex")}-${parts.length}`;
    if (isEtagOf(etag, expected) || (await client.hasChecksum(key, this.whole.digest()))) return;
    throw client.damagedUpload(key);
  }

  /** Discards the parts of an unfinished upload. */
  async abort(): Promise<void> {
    const { uploadId, key } = this;
    this.uploadId = null;
    if (uploadId !== null) await this.client.call({ method: "DELETE", key, query: { uploadId } }, readEtag);
  }

  /** Returns the upload's id. */
  private async sendPart(): Promise<string> {
    const { key, parts } = this;
    this.uploadId ??= await this.post({ uploads: "" }, new Uint8Array(0), "UploadId");
    const { uploadId } = this;
    const md5 = this.part.digest();
    const query = { partNumber: String(parts.length + 1), uploadId };
    const headers = { "content-md5": md5.toString("base64") };
    const body = this.buffer.subarray(0, this.buffered);
    parts.push({ md5, etag: await this.client.call({ method: "PUT", key, query, headers, body }, readEtag) });
    this.part = createHash("md5");
    this.buffered = 0;
    return uploadId;
  }

  /** Starts or completes the upload, and returns the text of the response's element `result`. */
  private post(query: Record<string, string>, body: Uint8Array, result: "UploadId" | "ETag"): Promise<string> {
    const { client, key } = this;
    return client.call({ method: "POST", key, query, body }, async (response, what) => {
      const text = String(await readAll(response, MAX_STATUS_BYTES, what));
      // S3 sends its status before it has joined the parts, so an error can follow status 200.
      if (/<Error[ >]/.test(text))
        throw responseError(
          what,
          { method: "POST", key, status: 200, headers: response.headers, body: text },
          client.settings,
        );
      const value = textOf(text, result);
      if (value === "" && result === "UploadId") throw protocolError(what, "no upload id");
      return value;
    });
  }

  private wrongSize(): Error {
    return new Error(`${this.key} must have ${this.sizeBytes} bytes, but ${this.written} were written`);
  }
}
