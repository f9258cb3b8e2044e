import { Apis } from "../core/protocol/apis.ts";
import { COPY_KINDS, isSetAside } from "../core/storage/retained/retained-copy.ts";
import { Failure } from "../runtime/failure.ts";
import { onCluster, onTopic } from "./access/rights.ts";
import { type Admin, throwIfError } from "./admin.ts";
import { copiesIn, fetchHealth } from "./broker-health.ts";
import { registeredBrokers } from "./reassignments/brokers.ts";
import type { CopyCommands, CopyList, ListedCopy } from "./undo-reports.ts";

const TIMEOUT_MS = 10_000;

/** Asks all brokers for their retained copies of every kind. */
export async function listRetained(admin: Admin): Promise<CopyList> {
  const brokers = await registeredBrokers(admin);
  const ids = [...brokers.keys()].sort((a, b) => a - b);
  const live = ids.filter((id) => brokers.get(id)?.isFenced === false);
  const reports = await fetchHealth(admin, live, [], TIMEOUT_MS, { includeCopies: true });
  const copies: ListedCopy[] = [];
  const olderBrokers: number[] = [];
  for (const [broker, health] of reports) {
    if (typeof health === "number")
      throwIfError(health, null, `Broker ${broker} did not list its copies`, onCluster("describe"));
    if (typeof health === "number" || !health.hasAllCopies) olderBrokers.push(broker);
    for (const copy of typeof health === "number" ? [] : copiesIn(health)) {
      const untilMs = copy.untilMs < 0 || Number.isNaN(new Date(copy.untilMs).getTime()) ? null : copy.untilMs;
      const listed = { broker, ...copy, untilMs, mayBeLast: COPY_KINDS[copy.kind].mayBeLast };
      copies.push({ ...listed, commands: commandsFor(listed, String(broker)) });
    }
  }
  copies.sort((a, b) => b.bytes - a.bytes);
  return { copies, missingBrokers: ids.filter((id) => !reports.has(id)), olderBrokers };
}

export function commandsFor(copy: Omit<ListedCopy, "commands">, broker: string): CopyCommands {
  const { kind, topic, path, bytes } = copy;
  const reading = { export: bytes === 0 ? null : ["recover", "export", path] };
  if (kind === "unassigned") return { ...reading, restore: ["recover"], erase: null };
  if (isSetAside(copy)) return { ...reading, restore: null, erase: ["undo", "erase", path, "--broker", broker] };
  return { ...reading, restore: ["undo", "restore", topic], erase: ["undo", "purge", topic] };
}

/** Returns the copy in a broker's folder. Throws a `Failure` unless it can be erased on its own. */
export async function findErasable(admin: Admin, broker: number, path: string): Promise<ListedCopy> {
  const { copies, missingBrokers } = await listRetained(admin);
  if (missingBrokers.includes(broker))
    throw new Failure(`Broker ${broker} did not respond.`, "Check `holdfast status`.");
  const copy = copies.find((each) => each.broker === broker && each.path === path.replace(/\/$/, ""));
  if (copy === undefined)
    throw new Failure(
      `Broker ${broker} has no retained copy in ${JSON.stringify(path)}.`,
      "`holdfast undo copies` lists the folders.",
    );
  if (copy.kind === "unassigned")
    throw new Failure(
      `${path} stays open while retention is held.`,
      "See `holdfast recover` and `holdfast retention`.",
    );
  if (!isSetAside(copy))
    throw new Failure(
      `${path} is kept for an undo, together with its replicas.`,
      `\`holdfast undo purge ${copy.topic}\` erases them all.`,
    );
  return copy;
}

export async function eraseRetained(admin: Admin, { broker, topic, path }: ListedCopy): Promise<void> {
  const link = await admin.broker(broker);
  const { errorCode, errorMessage } = await link.call(Apis.DescribeCluster, { eraseCopy: { topic, path } });
  throwIfError(errorCode, errorMessage, `Cannot erase ${path}`, onTopic("delete", topic));
}
