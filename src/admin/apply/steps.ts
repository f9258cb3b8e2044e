// Makes a plan's changes, or has the cluster validate them.

import { Failure } from "../../runtime/failure.ts";
import { ACLS_PER_REQUEST, createAcls, deleteAcls } from "../access/acls.ts";
import { alterQuotas } from "../access/quotas.ts";
import { deleteUser, replacePassword } from "../access/users.ts";
import { alterConfigs, type ConfigChange } from "../configs.ts";
import { registerIfNew } from "../registry/wanted-schemas.ts";
import type { QuotaChange } from "../reports.ts";
import { PARTITIONS, REPLICATION_FACTOR } from "../topics/topic-differences.ts";
import { addPartitions, createTopics, deleteTopics, type NewTopic } from "../topics/topics.ts";
import type { Change } from "./changes.ts";
import type { ApplyTarget } from "./plan.ts";

/** Number of partitions that one request creates, unless a single topic has more. */
const PARTITIONS_PER_REQUEST = 2000;
/** Number of partitions that a topic counts as at least, since the brokers may choose. */
const ASSUMED_PARTITIONS = 20;

/** Changes that one request makes, or a single change. */
export type Step = readonly [Change, ...Change[]];

export function stepsOf(changes: readonly Change[]): Step[] {
  const steps: [Change, ...Change[]][] = [];
  let room = 0;
  for (const change of changes) {
    const step = steps.at(-1);
    const share = shareOfRequest(change);
    if (step?.[0].type === change.type && step[0].action === change.action && share < 1 && share <= room)
      step.push(change);
    else {
      steps.push([change]);
      room = 1;
    }
    room -= share;
  }
  return steps;
}

function shareOfRequest(change: Change): number {
  if (change.type === "acl") return 1 / ACLS_PER_REQUEST;
  if (change.type !== "topic" || change.action !== "create") return 1;
  return Math.max(change.entry.partitions ?? 0, ASSUMED_PARTITIONS) / PARTITIONS_PER_REQUEST;
}

/** Makes a step's changes, and returns notes on them. If it throws, any of them may have been made. */
export async function makeStep({ admin, subjects }: ApplyTarget, step: Step): Promise<string[]> {
  const [change] = step;
  const { name } = change;
  if (change.type === "acl") {
    const acls = step.flatMap((each) => (each.type === "acl" ? each.entry : []));
    await (change.action === "create" ? createAcls(admin, acls) : deleteAcls(admin, ...acls));
  } else if (change.type === "user") {
    if (change.action === "delete") await deleteUser(admin, name);
    else return replacePassword(admin, name, change.entry.password as string, change.entry.mechanism);
  } else if (change.type === "schema") {
    if (change.action === "create") await registerIfNew(await subjects(), change.entry);
    else await (await subjects()).setLevel(name, change.entry.compatibility as string);
  } else if (change.type === "topic" && change.action === "delete") await deleteTopics(admin, [name]);
  else {
    const [failure] = (await sendStep(admin, step, false)).values();
    if (failure !== undefined) throw failure;
  }
  return [];
}

/** Sends the changes of topics, groups or quotas, which brokers can also just validate. Returns the rejected ones. */
export async function sendStep(
  admin: ApplyTarget["admin"],
  step: Step,
  validateOnly: boolean,
): Promise<Map<Change, Failure>> {
  const [change] = step;
  const { type, name, values } = change;
  if (type === "topic" && change.action === "create") {
    const failures = await createTopics(
      admin,
      step.map(({ entry }) => entry as NewTopic),
      validateOnly,
    );
    return new Map(
      step.flatMap((each) => (failures.has(each.name) ? [[each, failures.get(each.name) as Failure]] : [])),
    );
  }
  try {
    if (change.type === "quota") {
      const limits = values.map(({ name, to }): QuotaChange => ({ name, value: to === null ? null : Number(to) }));
      await alterQuotas(admin, change.entry.clients, limits, validateOnly);
    } else if (type === "topic" || type === "group") {
      const [configs, partitions] = [configsOf(change), values.find((each) => each.name === PARTITIONS)];
      if (configs.length > 0) await alterConfigs(admin, { type, name }, configs, validateOnly);
      if (partitions !== undefined) await addPartitions(admin, name, Number(partitions.to), { validateOnly });
    }
    return new Map();
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return new Map([[change, error]]);
  }
}

export function configsOf({ values }: Change): ConfigChange[] {
  return values.flatMap(({ name, to }) =>
    name === PARTITIONS || name === REPLICATION_FACTOR ? [] : { name, value: to },
  );
}
