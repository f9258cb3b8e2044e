import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { TestContext } from "node:test";

/** Starts a server on the loopback address until the test ends. Returns its port. */
export async function listen(context: TestContext, server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  context.after(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

export interface S3Call {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly method: string;
  readonly key: string;
  readonly query: URLSearchParams;
  /** The body as it has arrived. Changing it stands for damage on the way. */
  readonly body: Buffer;
  fail(status: number, code: string, headers?: Record<string, string>): void;
}

const md5 = (bytes: Uint8Array): Buffer => createHash("md5").update(bytes).digest();
const escaped = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll("'", "&#39;");

/** An S3 server with the bucket `bucket`, for faults that a real one does not show on demand. It checks no signature. */
export class MockS3 {
  readonly objects = new Map<string, Buffer>();
  /** The parts of unfinished uploads, by their id. */
  readonly uploads = new Map<string, Buffer[]>();
  readonly calls: S3Call[] = [];
  /** Number of requests that have begun, and have no response yet. */
  openRequests = 0;
  checksMd5 = true;
  /** Whether ETags are MD5s, which they are not with a KMS key. */
  hasMd5Etags = true;
  hasListV2 = true;
  pageKeys = 1000;
  /** Called for each request. It may change the body, or end the response itself. */
  intercept: (call: S3Call) => void = () => {};
  port = 0;

  static async start(context: TestContext): Promise<MockS3> {
    const s3 = new MockS3();
    s3.port = await listen(context, createServer(s3.listener));
    return s3;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** Handles the next request that `matches` with `fault`, once. */
  once(matches: (call: S3Call) => boolean, fault: (call: S3Call) => void): void {
    this.intercept = (call) => {
      if (!matches(call)) return;
      this.intercept = () => {};
      fault(call);
    };
  }

  readonly listener: RequestListener = async (request, response) => {
    this.openRequests++;
    const url = new URL(request.url ?? "", "http://127.0.0.1");
    const call: S3Call = {
      request,
      response,
      method: request.method ?? "",
      key: decodeURIComponent(url.pathname).replace(/^\/(bucket\/)?/, ""),
      query: url.searchParams,
      // A broker that is killed leaves a request incomplete.
      body: await buffer(request).catch(() => Buffer.alloc(0)),
      fail: (status, code, headers) =>
        void response.writeHead(status, headers).end(`<Error><Code>${code}</Code></Error>`),
    };
    this.openRequests--;
    if (!request.complete) return;
    this.calls.push(call);
    this.intercept(call);
    if (!response.writableEnded && !response.destroyed) this.serve(call);
  };

  serve(call: S3Call): void {
    const { request, response, method, key, query, body, fail } = call;
    const sum = request.headers["content-md5"];
    if (this.checksMd5 && sum !== undefined && sum !== md5(body).toString("base64")) fail(400, "BadDigest");
    else if (query.has("uploads") || query.has("uploadId")) this.serveUpload(call);
    else if (key === "") this.serveList(call);
    else if (method === "GET") this.serveObject(call);
    else if (method === "DELETE") response.writeHead(this.objects.delete(key) ? 204 : 200).end();
    else if (request.headers["if-none-match"] === "*" && this.objects.has(key)) fail(412, "PreconditionFailed");
    else {
      this.objects.set(key, body);
      response.writeHead(200, { etag: `"${this.etagOf(body)}"` }).end();
    }
  }

  private etagOf(bytes: Uint8Array): string {
    return (this.hasMd5Etags ? md5(bytes) : md5(md5(bytes))).toString("hex");
  }

  private serveObject({ request, response, key, fail }: S3Call): void {
    const object = this.objects.get(key);
    const [, from, to] = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? "")?.map(Number) ?? [];
    if (object === undefined) fail(404, "NoSuchKey");
    else if (from === undefined) response.end(object);
    else if (from >= object.length) fail(416, "InvalidRange");
    else {
      const part = object.subarray(from, to + 1);
      response
        .writeHead(206, { "content-range": `bytes ${from}-${from + part.length - 1}/${object.length}` })
        .end(part);
    }
  }

  private serveUpload({ response, method, key, query, body, fail }: S3Call): void {
    const id = query.get("uploadId") ?? `${randomUUID()}+/&`;
    const parts = this.uploads.get(id);
    if (query.has("uploads")) {
      this.uploads.set(id, []);
      response.end(
        `<InitiateMultipartUploadResult><UploadId>${escaped(id)}</UploadId></InitiateMultipartUploadResult>`,
      );
    } else if (parts === undefined) fail(404, "NoSuchUpload");
    else if (method === "PUT") {
      parts[Number(query.get("partNumber")) - 1] = body;
      response.writeHead(200, { etag: `"${this.etagOf(body)}"` }).end();
    } else {
      this.uploads.delete(id);
      if (method === "POST") this.objects.set(key, Buffer.concat(parts));
      const etag = `&quot;${this.etagOf(Buffer.concat(parts.map(md5)))}-${parts.length}&quot;`;
      response.end(`<CompleteMultipartUploadResult><ETag>${etag}</ETag></CompleteMultipartUploadResult>`);
    }
  }

  private serveList({ response, query }: S3Call): void {
    const after = query.get(this.hasListV2 ? "continuation-token" : "marker") ?? "";
    const keys = [...this.objects.keys()]
      .filter((key) => key.startsWith(query.get("prefix") ?? "") && key > after)
      .sort();
    const page = keys.slice(0, Math.min(this.pageKeys, Number(query.get("max-keys"))));
    const isTruncated = page.length < keys.length;
    const token = `<NextContinuationToken>${escaped(page.at(-1) ?? "")}</NextContinuationToken>`;
    const entries = page.map(
      (key) =>
        `<Contents><Key>${escaped(key)}</Key><Size>${this.objects.get(key)?.length}</Size><LastModified>2020-01-01T00:00:00Z</LastModified></Contents>`,
    );
    response.end(
      `<ListBucketResult><IsTruncated>${isTruncated}</IsTruncated>${isTruncated && this.hasListV2 ? token : ""}${entries.join("")}</ListBucketResult>`,
    );
  }
}
