import type { Admin } from "../admin.ts";
import type { Subjects } from "../registry/subjects.ts";
import type { WantedSchema } from "../registry/wanted-schemas.ts";
import { aclChanges, type Change, groupChanges, quotaChanges, topicChanges, userChanges } from "./changes.ts";
import { type ClusterState, readState } from "./cluster-state.ts";
import { Ownership } from "./ownership.ts";
import type { Wanted } from "./wanted.ts";

/** The cluster to which a file is applied. */
export interface ApplyTarget {
  readonly admin: Admin;
  /** Returns the subjects of its schema registry. It is called only if the file has schemas. */
  subjects(): Promise<Subjects>;
}

export interface PlanOptions {
  /** Whether to delete what the file owns but lacks. */
  readonly prunes: boolean;
  /** Whether existing users get the file's passwords. The user of this client never does. */
  readonly setsPasswords: boolean;
}

export interface Plan {
  readonly state: ClusterState;
  /** The changes, in the order in which they are made. */
  readonly changes: readonly Change[];
}

/**
 * The order of changes. An interrupted run grants no right that the cluster lacks both before and after it. ACLs come
 * after topics and quotas, because the first entry on a resource may close it to this client.
 */
const ORDER = [
  ...["topic create", "topic update", "group update", "schema", "quota", "topic delete", "user delete"],
  ...["acl create cluster", "acl create deny", "acl create allow", "acl delete allow", "acl delete deny", "user"],
];

/** Returns what would make the cluster match the file. It only reads. */
export async function planChanges(target: ApplyTarget, wanted: Wanted, options: PlanOptions): Promise<Plan> {
  const { admin } = target;
  const pruned = new Ownership(options.prunes ? wanted.owns : []);
  const state = await readState(admin, wanted, pruned);
  const changes = [
    ...topicChanges(wanted, state, pruned),
    ...groupChanges(wanted, state, pruned),
    ...(wanted.schemas?.length ? await schemaChanges(await target.subjects(), wanted.schemas) : []),
    ...quotaChanges(wanted.quotas ?? [], state.quotas, pruned),
    ...userChanges(wanted, state, pruned, (name) => options.setsPasswords && name !== admin.runtime.sasl?.user),
    ...aclChanges(wanted, state, pruned),
  ];
  const byStage = Map.groupBy(changes, stageOf);
  return { state, changes: ORDER.flatMap((stage) => byStage.get(stage) ?? []) };
}

function stageOf(change: Change): string {
  const { type, action } = change;
  if (change.type !== "acl") return ORDER.includes(`${type} ${action}`) ? `${type} ${action}` : type;
  return `acl ${action} ${change.entry.resourceType === "cluster" ? "cluster" : change.entry.permission}`;
}

async function schemaChanges(subjects: Subjects, schemas: readonly WantedSchema[]): Promise<Change[]> {
  const changes: Change[] = [];
  for (const entry of schemas) {
    // The registry cannot look up a schema whose references it lacks.
    if (buildsOn(entry, changes) || !(await subjects.hasHad(entry.subject, entry)))
      changes.push({ type: "schema", action: "create", name: entry.subject, values: [], entry });
  }
  const levels = new Map(
    schemas.filter((each) => each.compatibility !== undefined).map((each) => [each.subject, each]),
  );
  for (const [name, entry] of levels) {
    const [from, to] = [await subjects.level(name), entry.compatibility as string];
    if (from !== to)
      changes.push({ type: "schema", action: "update", name, values: [{ name: "compatibility", from, to }], entry });
  }
  return changes;
}

/** Returns whether a schema refers to a subject that one of the changes adds to. */
export function buildsOn({ references }: WantedSchema, changes: readonly Change[]): boolean {
  return changes.some(({ type, name }) => type === "schema" && references.some(({ subject }) => subject === name));
}
