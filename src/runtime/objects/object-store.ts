/** A directory or a bucket with objects that are written and read whole. Names are relative paths with slashes. */
export interface ObjectStore {
  /** The directory, or the bucket and the prefix, for messages. */
  readonly location: string;
  /** Whether each object is compared with its checksum as it is stored. */
  readonly verifiesWrites: boolean;
  /** Returns the sizes of all objects below `folder`, by their names relative to it. */
  list(folder: string): Promise<Map<string, number>>;
  /** Returns null if the object does not exist. It is read into `memory`, if it fits. */
  get(name: string, memory?: Uint8Array): Promise<Uint8Array | null>;
  /** Stores an object atomically and durably. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Like `put`, but leaves an existing object unchanged. Returns false if there is one, perhaps from a retry. */
  create(name: string, bytes: Uint8Array): Promise<boolean>;
  /** Removes those of the objects that exist, durably. */
  remove(names: readonly string[]): Promise<void>;
}
