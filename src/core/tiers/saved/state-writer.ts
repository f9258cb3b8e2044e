import { assert } from "../../base/assert.ts";
import type { Task } from "../../base/tasks.ts";
import { REBUILD_EPOCHS } from "../deleted-topics.ts";
import { removeState } from "../removals.ts";
import { inStore } from "../store-tasks.ts";
import type { TierContext } from "../tier-context.ts";
import {
  applyDelta,
  clusterFolder,
  DELTA_SUFFIX,
  decodeState,
  encodeState,
  parseVersion,
  type SavedState,
  versionName,
  versionsIn,
} from "./format.ts";

export const METADATA_FOLDER = "metadata";

type Contents = Omit<SavedState, "savedAt">;

/**
 * Writes to this cluster's folder in the store. A state never replaces an object, because a former
 * leader's write may arrive late. Its tasks throw TierError.
 */
export class StateWriter {
  private readonly context: TierContext;
  private readonly root: string;
  private sequence = 0;
  /** For each folder, the version that this broker saved last, and its end. */
  private readonly written = new Map<string, { readonly name: string; readonly end: number }>();

  constructor(context: TierContext) {
    this.context = context;
    this.root = clusterFolder(context.clusterId);
  }

  /** Adds a version to a folder, and keeps the previous one in case of damage. Returns the new version's name. */
  *save(folder: string, contents: Contents): Task<string> {
    const { state, offset } = yield* this.stamp(folder, contents);
    return yield* this.add(folder, state, offset, yield* this.list(folder));
  }

  /** Like `save`, for a delta. Returns false instead if a base is missing, or if the newest version is not its own. */
  *saveDelta(folder: string, contents: Contents & { readonly bases: string[] }): Task<boolean> {
    const { state, offset } = yield* this.stamp(folder, contents);
    const listed = yield* this.list(folder);
    const isNewest = versionsIn(listed)[0] === this.written.get(folder)?.name;
    if (!isNewest || !contents.bases.every((base) => listed.includes(base))) return false;
    yield* this.add(folder, state, offset, listed);
    return true;
  }

  /** Returns the state with its origin, and the offset of the metadata image. */
  private *stamp(folder: string, contents: Contents): Task<{ state: Required<SavedState>; offset: number }> {
    const { ports, host, owner } = this.context;
    assert(contents.start <= contents.end, `the state of ${folder} must not end before its start`);
    const { offset, epoch: metadataEpoch } = host.replicas.image;
    yield* owner.confirm();
    const savedAt = Math.round(ports.clock.wallMs());
    return { state: { bases: [], ...contents, savedAt, claim: owner.membership.claim, metadataEpoch }, offset };
  }

  private *add(folder: string, state: Required<SavedState>, offset: number, listed: readonly string[]): Task<string> {
    const { context } = this;
    const { ports } = context;
    const versions = versionsIn(listed);
    const [previous = ""] = versions;
    this.sequence = Math.max(this.sequence, parseVersion(previous)?.sequence ?? 0) + 1;
    const name = versionName(state.leaderEpoch, this.sequence, offset) + (state.bases.length > 0 ? DELTA_SUFFIX : "");
    yield* this.put(`${folder}/${name}`, encodeState(ports.digest, state));
    const own = this.written.get(folder);
    if (own?.name !== previous || own.end > state.end)
      for (const old of versions) yield* this.preserve(folder, old, name, state);
    this.written.set(folder, { name, end: state.end });
    // If the previous version is a delta, it needs the last whole one.
    const kept = [previous, versions.find((each) => !each.endsWith(DELTA_SUFFIX)) ?? "", ...state.bases, name];
    for (const version of listed)
      if (!kept.includes(version) && version < name)
        yield* removeState(context, `${folder}/${version}`, { kind: "outdated", version, kept });
    return name;
  }

  /** Copies a version to `superseded/` if it may have more than the new one, as after an unclean election. */
  private *preserve(folder: string, version: string, successor: string, state: Required<SavedState>): Task {
    const { context } = this;
    const name = `${folder}/${version}`;
    const old = yield* this.read(name);
    if (old === null) return;
    const isForeign = this.isFormerOwners(old);
    const isOtherHistory = isForeign || state.metadataEpoch - (old.metadataEpoch ?? 0) >= REBUILD_EPOCHS;
    const hasMore = folder === METADATA_FOLDER ? isOtherHistory : old.end > state.end;
    if (!(version > successor ? isForeign : hasMore)) return;
    const copy = `superseded/${name}`;
    yield* this.put(copy, encodeState(context.ports.digest, (yield* this.withBase(folder, old)) ?? old));
    context.logger.warn("A saved state may have more than its successor, so a copy of it is kept.", { copy });
    // The former owner's leader epochs may be higher, and would hide the new versions.
    if (version > successor) yield* removeState(context, name, { kind: "superseded", claim: old.claim ?? 0, copy });
  }

  /** Returns whether a state was saved before this cluster took over the store. */
  isFormerOwners({ claim = 0 }: SavedState): boolean {
    return Math.max(1, claim) < this.context.owner.membership.claim;
  }

  /** Returns the newest intact version in a folder, or null. */
  *newest(folder: string): Task<SavedState | null> {
    for (const version of versionsIn(yield* this.list(folder))) {
      const stored = yield* this.read(`${folder}/${version}`);
      const state = stored && (yield* this.withBase(folder, stored));
      if (state !== null) return state;
    }
    return null;
  }

  /** Returns the whole state; null if it is a delta without an intact base. */
  private *withBase(folder: string, state: SavedState): Task<SavedState | null> {
    if (!state.bases?.length) return state;
    for (const version of state.bases) {
      const base = yield* this.read(`${folder}/${version}`);
      if (base !== null) return applyDelta(base, state);
    }
    return null;
  }

  /** Returns a version as it is stored, which may be a delta; null if it is missing or damaged. */
  *read(name: string): Task<SavedState | null> {
    const { store, ports } = this.context;
    const object = yield* inStore<Uint8Array | null>((done) => store.objects.get(`${this.root}/${name}`, done));
    return object && decodeState(ports.digest, object);
  }

  list(folder: string): Task<readonly string[]> {
    return inStore((done) => this.context.store.objects.list(`${this.root}/${folder}`, done));
  }

  put(name: string, object: Uint8Array): Task {
    return this.context.change((done) => this.context.store.objects.put(`${this.root}/${name}`, object, done));
  }
}
