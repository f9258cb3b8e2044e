import type { S3Settings } from "../../core/config/tiered-storage.js";
import type {
  RemoteIndex,
  RemoteIndexes,
  RemoteObjects,
  RemotePartition,
  RemoteSegmentInfo,
  RemoteSegmentName,
  RemoteStore,
  RemoteUpload,
  StoreCompletion,
} from "../../core/ports/remote-store.js";
import { offsetName } from "../../core/storage/files/file-names.js";
import { complete, ObjectDamage } from "./completion.js";
import { ignoreMissing, isTransient, MAX_BODY_BYTES, readAll, S3Client, S3Error, type S3Request } from "./s3-client.js";
import { decodeManifest, encodeManifest, type IndexRanges, JOINED_INDEXES } from "./segment-manifest.js";

const SUFFIXES = { manifest: ".rsm-manifest", records: ".log", indexes: ".indexes", windows: ".producers" } as const;
const MAX_CACHED_MANIFESTS = 1000;

/** Keeps remote segments in an S3 bucket, in the layout of Aiven's plugin for Apache Kafka. */
export class S3Store implements RemoteStore {
  readonly location: string;
  readonly objects: RemoteObjects;
  private readonly settings: S3Settings;
  private readonly client: S3Client;
  private readonly manifests = new Map<string, IndexRanges>();

  constructor(settings: S3Settings) {
    this.settings = settings;
    const { bucket, keyPrefix } = settings;
    const client = new S3Client(settings);
    const list = async (folder: string): Promise<string[]> =>
      (await client.list(`${keyPrefix}${folder}/`)).map(({ name }) => name);
    this.client = client;
    this.location = `s3://${bucket}/${keyPrefix}`;
    this.objects = {
      list: (folder, done) => complete(list(folder), done),
      get: (name, done) => complete(client.get(keyPrefix + name).catch(ignoreMissing), done),
      put: (name, bytes, done) => complete(client.put(keyPrefix + name, bytes), done),
      create: (name, bytes, done) => complete(client.create(keyPrefix + name, bytes), done),
      remove: (name, done) => complete(client.remove(keyPrefix + name), done),
    };
  }

  check(done: StoreCompletion<string | null>): void {
    const { names, bucket, keyPrefix } = this.settings;
    const explain = (error: unknown): string => {
      if (!(error instanceof S3Error) || isTransient(error)) throw error;
      if (error.status === 404) return `${names.bucket}: the bucket ${bucket} does not exist (${error.message}).`;
      if (error.status === 403)
        return `${names.accessKeyId}: these credentials are wrong, or may not list the bucket ${bucket} (${error.message}).`;
      return `${names.region}: the region or the endpoint does not fit the bucket ${bucket} (${error.message}).`;
    };
    complete(
      this.client.list(keyPrefix, 1).then(() => null, explain),
      done,
    );
  }

  upload(segment: RemoteSegmentInfo): RemoteUpload {
    const headers = { "content-length": String(segment.sizeBytes) };
    const put = this.client.begin("PUT", this.keyOf(segment, "records"), headers);
    const stored = put.then(async ({ response }) => readAll(await response, MAX_BODY_BYTES));
    // The next call reports a failure, if there is a next call.
    stored.catch(() => {});
    const send = ({ body }: S3Request, bytes: Uint8Array): Promise<void> =>
      new Promise((resolve, reject) => {
        stored.then(() => resolve(), reject);
        body.write(bytes, (error) => error == null && resolve());
      });
    const finish = async (indexes: RemoteIndexes): Promise<void> => {
      (await put).body.end();
      await stored;
      const joined = Buffer.concat(JOINED_INDEXES.flatMap((index) => indexes[index] ?? []));
      await this.client.put(this.keyOf(segment, "indexes"), joined);
      if (indexes.producerWindows !== null)
        await this.client.put(this.keyOf(segment, "windows"), indexes.producerWindows);
      await this.client.put(this.keyOf(segment, "manifest"), encodeManifest(segment, indexes));
    };
    return {
      write: (bytes, done) =>
        complete(
          put.then((request) => send(request, bytes)),
          done,
        ),
      finish: (indexes, done) => complete(finish(indexes), done),
      close: () =>
        void put.then(
          ({ body }) => body.writableEnded || body.destroy(),
          () => {},
        ),
    };
  }

  readRecords(segment: RemoteSegmentName, position: number, into: Uint8Array, done: StoreCompletion<number>): void {
    // The manifest shows whether the records are stored unchanged.
    const count = this.manifestOf(segment).then(() => this.readRange(this.keyOf(segment, "records"), position, into));
    complete(count, done);
  }

  readIndex(segment: RemoteSegmentName, index: RemoteIndex, done: StoreCompletion<Uint8Array | null>): void {
    const read = async (): Promise<Uint8Array | null> => {
      if (index === "producerWindows") return this.client.get(this.keyOf(segment, "windows")).catch(ignoreMissing);
      const range = (await this.manifestOf(segment))[index];
      if (range == null) return null;
      const key = this.keyOf(segment, "indexes");
      const bytes = new Uint8Array(range.size);
      if ((await this.readRange(key, range.position, bytes)) < range.size)
        throw new ObjectDamage(`${key} is too short`);
      return bytes;
    };
    complete(read(), done);
  }

  remove(segment: RemoteSegmentName, done: StoreCompletion): void {
    const remove = async (): Promise<void> => {
      this.manifests.delete(segment.id);
      for (const object of Object.keys(SUFFIXES) as (keyof typeof SUFFIXES)[])
        await this.client.remove(this.keyOf(segment, object));
    };
    complete(remove(), done);
  }

  list(partition: RemotePartition, done: StoreCompletion<readonly RemoteSegmentName[]>): void {
    const list = async (): Promise<RemoteSegmentName[]> => {
      const found = new Map<string, RemoteSegmentName>();
      for (const { name } of await this.client.list(this.prefixOf(partition))) {
        const [, offset, id] = /^(\d{20})-([\w-]{22})\./.exec(name) ?? [];
        if (id !== undefined) found.set(id, { ...partition, id, startOffset: Number(offset) });
      }
      return [...found.values()];
    };
    complete(list(), done);
  }

  private async manifestOf(segment: RemoteSegmentName): Promise<IndexRanges> {
    const key = this.keyOf(segment, "manifest");
    const ranges = this.manifests.get(segment.id) ?? decodeManifest(await this.client.get(key), key);
    if (this.manifests.size >= MAX_CACHED_MANIFESTS) this.manifests.clear();
    this.manifests.set(segment.id, ranges);
    return ranges;
  }

  private async readRange(key: string, position: number, into: Uint8Array): Promise<number> {
    if (into.length === 0) return 0;
    const range = `bytes=${position}-${position + into.length - 1}`;
    const response = await this.client.open("GET", key, { range }).catch((error: unknown) => {
      // The object ends before the range.
      if (error instanceof S3Error && error.status === 416) return null;
      throw error;
    });
    if (response === null) return 0;
    // Some servers answer a range with status 200, so only this header shows that they applied it.
    if (position > 0 && response.headers["content-range"]?.startsWith(`bytes ${position}-`) !== true) {
      response.destroy();
      throw new Error(`the S3 server ignored the range in a request for ${key}`);
    }
    let count = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      const taken = chunk.subarray(0, into.length - count);
      into.set(taken, count);
      count += taken.length;
      if (taken.length < chunk.length) break;
    }
    return count;
  }

  private prefixOf({ topic, topicId, partition }: RemotePartition): string {
    return `${this.settings.keyPrefix}${topic}-${topicId}/${partition}/`;
  }

  private keyOf(segment: RemoteSegmentName, object: keyof typeof SUFFIXES): string {
    return `${this.prefixOf(segment)}${offsetName(segment.startOffset)}-${segment.id}${SUFFIXES[object]}`;
  }
}
