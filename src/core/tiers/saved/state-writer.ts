import { inStore, type Task } from "../tasks.js";
import type { TierContext } from "../tier-context.js";
import { clusterFolder, encodeState, parseVersion, type SavedState, versionName, versionsIn } from "./format.js";

/**
 * Writes to this cluster's folder in the store. A state never replaces an object, because a former
 * leader's write may arrive late. Its tasks throw TierError.
 */
export class StateWriter {
  private readonly context: TierContext;
  private readonly root: string;
  private sequence = 0;

  constructor(context: TierContext) {
    this.context = context;
    this.root = clusterFolder(context.clusterId);
  }

  /** Adds a version to a folder, and keeps the previous one in case of damage. Returns the new version's name. */
  *save(folder: string, state: Omit<SavedState, "savedAt">): Task<string> {
    const { ports, host } = this.context;
    const object = encodeState(ports.digest, { ...state, savedAt: Math.round(ports.clock.wallMs()) });
    const { offset } = host.replicas.image;
    const listed = yield* this.list(folder);
    const [previous = ""] = versionsIn(listed);
    this.sequence = Math.max(this.sequence, parseVersion(previous)?.sequence ?? 0) + 1;
    const name = versionName(state.leaderEpoch, this.sequence, offset);
    yield* this.put(`${folder}/${name}`, object);
    for (const old of listed) if (old !== previous && old < name) yield* this.remove(`${folder}/${old}`);
    return name;
  }

  list(folder: string): Task<readonly string[]> {
    return inStore((done) => this.context.store.objects.list(`${this.root}/${folder}`, done));
  }

  put(name: string, object: Uint8Array): Task {
    return this.context.change((done) => this.context.store.objects.put(`${this.root}/${name}`, object, done));
  }

  remove(name: string): Task {
    return this.context.change((done) => this.context.store.objects.remove(`${this.root}/${name}`, done));
  }
}
