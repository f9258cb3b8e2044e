import { CAUSES, type Cause } from "../../src/core/server/health/findings.ts";

/** What `status` and Prometheus must show. A sign that names a node must name each culprit. */
export interface Signs {
  /** Causes of findings. "no-response" means that `status` fails, because it reaches no broker. */
  readonly status: readonly (Cause | "no-response")[];
  readonly alerts: readonly string[];
}

/** How an operator learns of a fault. Every sign must be gone once the fault is healed. */
export type Noticing =
  | {
      readonly during: Signs;
      /** Signs that appear only once the culprit runs again, at the latest when its logs are read. */
      readonly afterwards?: Signs;
    }
  | {
      /** Why the cluster is healthy despite the fault. `status` must agree, and no alert may fire. */
      readonly healthyBecause: string;
    };

/** Returns the signs of these causes: their findings, and the alerts that the model names for them. */
export function signsOf(cause: Cause, ...others: readonly Cause[]): Signs {
  const status = [cause, ...others];
  return { status, alerts: status.flatMap((each) => CAUSES[each].alert ?? []) };
}

/** A broker's process does not respond, and the others go on without it. */
export const BROKER_DOWN: Signs = { status: ["broker-missing"], alerts: ["BrokerDown", "BrokerMissing"] };
export const CLUSTER_DOWN: Signs = { status: ["no-response"], alerts: ["BrokerDown"] };

/** A finding or a firing alert. */
export interface Sighting {
  readonly source: keyof Signs;
  readonly name: string;
  readonly node: number | null;
}

export function sightingText({ source, name, node }: Sighting): string {
  return `${source === "alerts" ? "the alert" : "the finding"} ${name}${node === null ? "" : ` for node ${node}`}`;
}

/** Returns the signs that are not among the sightings. */
export function missingSigns(signs: Signs, culprits: readonly number[], seen: readonly Sighting[]): Sighting[] {
  const wanted = (["status", "alerts"] as const).flatMap((source) =>
    signs[source].flatMap((name) => culprits.map((node) => ({ source, name, node }))),
  );
  return wanted.filter(
    ({ source, name, node }) =>
      !seen.some((each) => each.source === source && each.name === name && (each.node ?? node) === node),
  );
}

/** Returns the expected alerts that name an innocent node. A finding may do so briefly, during a failover. */
export function wrongBlame(signs: Signs, culprits: readonly number[], seen: readonly Sighting[]): Sighting[] {
  return seen.filter(({ name, node }) => signs.alerts.includes(name) && node !== null && !culprits.includes(node));
}
