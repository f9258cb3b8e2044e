import type { S3Settings } from "../../core/config/s3-settings.ts";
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
} from "../../core/ports/remote-store.ts";
import { offsetName } from "../../core/storage/files/file-names.ts";
import type { S3Client } from "../objects/s3-client.ts";
import { ignoreMissing, S3Error } from "../objects/s3-errors.ts";
import { S3Objects } from "../objects/s3-objects.ts";
import { S3Upload } from "../objects/s3-upload.ts";
import { complete, ObjectDamage, remoteObjects } from "./completion.ts";
import { decodeManifest, encodeManifest, type IndexRanges, JOINED_INDEXES } from "./segment-manifest.ts";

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
    const objects = new S3Objects(settings);
    this.client = objects.client;
    this.location = objects.location;
    this.objects = remoteObjects(objects);
  }

  check(done: StoreCompletion<string | null>): void {
    const explain = (error: unknown): string => {
      if (!(error instanceof S3Error) || error.isTransient) throw error;
      return `${this.location} cannot be used: ${error.message}. ${error.advice}.`;
    };
    complete(
      this.client.list(this.settings.keyPrefix, 1).then(() => null, explain),
      done,
    );
  }

  upload(segment: RemoteSegmentInfo): RemoteUpload {
    const records = new S3Upload(this.client, this.keyOf(segment, "records"), segment.sizeBytes);
    const finish = async (indexes: RemoteIndexes): Promise<void> => {
      await records.finish();
      const joined = Buffer.concat(JOINED_INDEXES.flatMap((index) => indexes[index] ?? []));
      await this.client.put(this.keyOf(segment, "indexes"), joined);
      if (indexes.producerWindows !== null)
        await this.client.put(this.keyOf(segment, "windows"), indexes.producerWindows);
      await this.client.put(this.keyOf(segment, "manifest"), encodeManifest(segment, indexes));
    };
    return {
      write: (bytes, done) => complete(records.write(bytes), done),
      finish: (indexes, done) => complete(finish(indexes), done),
      // Parts that cannot be discarded are invisible, and are left to the bucket's lifecycle rule.
      close: () => complete(records.abort(), () => {}),
    };
  }

  readRecords(segment: RemoteSegmentName, position: number, into: Uint8Array, done: StoreCompletion<number>): void {
    // The manifest shows whether the records are stored unchanged.
    const count = this.manifestOf(segment).then(() =>
      this.client.readRange(this.keyOf(segment, "records"), position, into),
    );
    complete(count, done);
  }

  readIndex(segment: RemoteSegmentName, index: RemoteIndex, done: StoreCompletion<Uint8Array | null>): void {
    const read = async (): Promise<Uint8Array | null> => {
      if (index === "producerWindows") return this.client.get(this.keyOf(segment, "windows")).catch(ignoreMissing);
      const range = (await this.manifestOf(segment))[index];
      if (range == null) return null;
      const key = this.keyOf(segment, "indexes");
      const bytes = new Uint8Array(range.size);
      if ((await this.client.readRange(key, range.position, bytes)) < range.size)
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

  private prefixOf({ topic, topicId, partition }: RemotePartition): string {
    return `${this.settings.keyPrefix}${topic}-${topicId}/${partition}/`;
  }

  private keyOf(segment: RemoteSegmentName, object: keyof typeof SUFFIXES): string {
    return `${this.prefixOf(segment)}${offsetName(segment.startOffset)}-${segment.id}${SUFFIXES[object]}`;
  }
}
