import type { Hono } from "hono";
import type { Admin } from "../../../admin/admin.ts";
import { alterConfigs } from "../../../admin/configs.ts";
import { eraseRetained, findErasable, listRetained } from "../../../admin/retained-copies.ts";
import {
  defaultRestoreName,
  listUndoable,
  purgeKept,
  restoreKept,
  type UndoEntry,
  type UndoProgress,
} from "../../../admin/undo.ts";
import { topicNameError } from "../../../core/metadata/topic-names.ts";
import { UNDO_WINDOW } from "../../../core/metadata/undo-notes.ts";
import { Failure } from "../../../runtime/failure.ts";
import type { UndoReport } from "../../shapes.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { FieldFailure, requireTypedName } from "./request-fields.ts";

const CLIENT_ID = "holdfast-console-undo";

interface RestoreBody {
  readonly id: unknown;
  readonly name: unknown;
  readonly replace: unknown;
  readonly acceptLoss: unknown;
  readonly allowNewReaders: unknown;
  readonly typed: string;
}

/** Adds the routes that list, restore and purge what requests have destroyed. */
export function addUndoRoutes(app: Hono, { target, feed }: ServedCluster): void {
  /** Progress of the restores that this console is waiting for, by entry id. */
  const running = new Map<string, UndoProgress>();
  app.get("/api/undo", async (context) => {
    const list = await target.ask(listUndoable);
    const entries = list.entries.map((entry) => ({
      ...entry,
      defaultName: defaultRestoreName(entry),
      progress: running.get(entry.id) ?? null,
    }));
    const report: UndoReport = { ...list, entries };
    return context.json(report);
  });
  app.post("/api/undo/restore", async (context) => {
    const { id, name, replace, acceptLoss, allowNewReaders, typed } = await context.req.json<RestoreBody>();
    if (typeof name !== "string") throw new FieldFailure("name", "Enter a name for the new topic.");
    const invalid = topicNameError(name);
    if (invalid !== null) throw new FieldFailure("name", invalid);
    if (replace === true) requireTypedName(typed, name, "topic");
    // The shared connections are replaced when a broker stops, but a restore must outlast that.
    const result = await target.as(CLIENT_ID, async (admin) => {
      const entry = await findEntry(admin, id);
      const onProgress = (progress: UndoProgress): void => void running.set(entry.id, progress);
      try {
        return await restoreKept(admin, entry, {
          name,
          replace: replace === true,
          acceptLoss: acceptLoss === true,
          allowNewReaders: allowNewReaders === true,
          onProgress,
        });
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        // The original advice names the command's options.
        const message = error.message.replace(" with --as, or add --allow-new-readers", ", or allow new readers");
        throw new Failure(message, "The kept data is unchanged, so you can try again.").withCode(error.code);
      } finally {
        running.delete(entry.id);
      }
    });
    audit(feed, `restored ${id} as topic ${result.topic}`);
    return context.json(result);
  });
  app.post("/api/undo/purge", async (context) => {
    const { id, typed } = await context.req.json<{ id: unknown; typed: string }>();
    const entry = await target.ask((admin) => findEntry(admin, id));
    requireTypedName(typed, entry.topic, "topic");
    const result = await target.ask((admin) => purgeKept(admin, entry));
    audit(feed, `purged what was kept of topic ${entry.topic}`);
    return context.json(result);
  });
  app.get("/api/undo/copies", async (context) => context.json(await target.ask(listRetained)));
  app.post("/api/undo/erase", async (context) => {
    const { broker, path, typed } = await context.req.json<{ broker: unknown; path: unknown; typed: string }>();
    if (typeof broker !== "number" || typeof path !== "string")
      throw new Failure("`broker` must be a broker's id, and `path` the folder of a copy.");
    const copy = await target.ask((admin) => findErasable(admin, broker, path));
    requireTypedName(typed, copy.topic, "topic");
    await target.ask((admin) => eraseRetained(admin, copy));
    audit(feed, `erased the copy ${copy.path} on broker ${broker}`);
    return context.json({ erased: copy });
  });
  app.post("/api/undo/window", async (context) => {
    const { ms } = await context.req.json<{ ms: unknown }>();
    if (typeof ms !== "number") throw new Failure("`ms` must be a number of milliseconds.");
    const changes = [{ name: UNDO_WINDOW, value: String(ms) }];
    await target.ask((admin) => alterConfigs(admin, { type: "broker", name: "" }, changes));
    audit(feed, `set ${UNDO_WINDOW} to ${ms}`);
    return context.json({ windowMs: ms });
  });
}

async function findEntry(admin: Admin, id: unknown): Promise<UndoEntry> {
  const entry = (await listUndoable(admin)).entries.find((each) => each.id === id);
  if (entry !== undefined) return entry;
  throw new Failure(`Nothing is kept with the id ${JSON.stringify(id)}.`, "It may have expired or been purged.");
}
