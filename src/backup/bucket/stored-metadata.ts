import { recordPorts } from "../../admin/client/record-ports.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import type { RemoteStore } from "../../core/ports/remote-store.ts";
import type { StoredMetadata } from "../../core/server/recovery/stored-topics.ts";
import {
  clusterFolder,
  decodeClaim,
  decodeState,
  OWNERS,
  parseLogFolder,
  parseVersion,
  versionsIn,
} from "../../core/tiers/saved/format.ts";
import { Failure } from "../../runtime/failure.ts";
import { Bucket } from "./bucket.ts";
import { imageIn } from "./planner.ts";

/** Reads the metadata that a cluster has saved in a store. Throws a `Failure` if the store cannot be read. */
export async function readStoredMetadata(store: RemoteStore, clusterId: string): Promise<StoredMetadata> {
  const ports = await recordPorts();
  const bucket = new Bucket(store, ports.digest);
  const unusable = await bucket.call<string | null>((done) => store.check(done));
  if (unusable !== null) throw new Failure(unusable);
  const root = clusterFolder(clusterId);
  const imagesIn = async (folder: string): Promise<MetadataImage[]> => {
    const images: MetadataImage[] = [];
    for (const version of versionsIn(await bucket.list(folder))) {
      const object = await bucket.get(`${folder}/${version}`);
      const state = object && decodeState(ports.digest, object);
      const offset = parseVersion(version)?.metadataOffset ?? -1;
      if (state !== null) images.push({ ...imageIn(state, ports), offset, epoch: state.metadataEpoch ?? 0 });
    }
    return images;
  };
  const instance = await bucket.get(`${root}/instance`);
  const stored = {
    newest: (await imagesIn(`${root}/metadata`)).at(0) ?? null,
    superseded: await imagesIn(`${root}/superseded/metadata`),
    topicIds: new Set((await bucket.list(`${root}/logs`)).flatMap((name) => parseLogFolder(name)?.topicId ?? [])),
    indexId: (instance && decodeClaim(instance))?.id ?? null,
  };
  // The first broker that starts with a store claims it.
  if (
    instance === null &&
    stored.newest === null &&
    stored.topicIds.size === 0 &&
    (await bucket.list(OWNERS)).length === 0
  )
    throw new Failure(
      `No cluster has used ${store.location}. Check that it is mounted, and that the configs name the right store.`,
    );
  return stored;
}
