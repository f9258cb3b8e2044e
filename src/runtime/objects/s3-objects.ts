import type { S3Settings } from "../../core/config/s3-settings.ts";
import type { ObjectStore } from "./object-store.ts";
import { S3Client } from "./s3-client.ts";
import { ignoreMissing } from "./s3-errors.ts";

/** The objects under a prefix of an S3 bucket. The methods throw an `S3Error`. */
export class S3Objects implements ObjectStore {
  readonly location: string;
  readonly verifiesWrites = true;
  readonly client: S3Client;
  readonly prefix: string;

  constructor(settings: S3Settings) {
    this.location = `s3://${settings.bucket}/${settings.keyPrefix}`;
    this.client = new S3Client(settings);
    this.prefix = settings.keyPrefix;
  }

  async list(folder: string): Promise<Map<string, number>> {
    const objects = await this.client.list(`${this.prefix}${folder}/`);
    return new Map(objects.map(({ name, bytes }) => [name, bytes]));
  }

  get(name: string, memory?: Uint8Array): Promise<Uint8Array | null> {
    return this.client.get(this.prefix + name, memory).catch(ignoreMissing);
  }

  put(name: string, bytes: Uint8Array): Promise<void> {
    return this.client.put(this.prefix + name, bytes);
  }

  create(name: string, bytes: Uint8Array): Promise<boolean> {
    return this.client.create(this.prefix + name, bytes);
  }

  async remove(names: readonly string[]): Promise<void> {
    for (const name of names) await this.client.remove(this.prefix + name);
  }
}
