import { majorityOf } from "../base/majority.ts";
import type { ConfigDefinition } from "./definition.ts";
import { budgetedDefault } from "./memory/budget.ts";
import type { ConfigValues, NodeConfig } from "./node-config.ts";

const REPLICATION_FACTOR = "default.replication.factor";
const MIN_ISR = "min.insync.replicas";
const MAX_REPLICATION_FACTOR = 3;
/** The defaults of a node whose data is temporary. */
const TEMPORARY_DEFAULTS = new Map([
  ["holdfast.ack.after", "write"],
  ["holdfast.undo.window.ms", "0"],
]);

/**
 * Returns the replication factor of a new topic that does not specify one:
 * `default.replication.factor` if it is set, otherwise three or the number of registered brokers,
 * whichever is smaller.
 */
export function defaultReplicationFactor(config: NodeConfig, brokers: number): number {
  return config.optionalNumber(REPLICATION_FACTOR) ?? Math.max(1, Math.min(MAX_REPLICATION_FACTOR, brokers));
}

/**
 * Returns the default value of `min.insync.replicas`: a majority of the default replication factor,
 * or two if that factor depends on the number of brokers. The value is capped at a topic's replica
 * count, so two gives a majority for topics with up to three replicas.
 */
function defaultMinInsyncReplicas(replicationFactor: number | null): number {
  return majorityOf(replicationFactor ?? MAX_REPLICATION_FACTOR);
}

/**
 * Returns a broker config's default as a string, or null if there is none. Some defaults depend on another config, and
 * the sizes of buffers on the memory limit.
 */
export function defaultText(definition: ConfigDefinition, config: ConfigValues | NodeConfig): string | null {
  if (definition.name === MIN_ISR) return String(defaultMinInsyncReplicas(config.optionalNumber(REPLICATION_FACTOR)));
  const ifTemporary = TEMPORARY_DEFAULTS.get(definition.name);
  if (ifTemporary !== undefined && !config.boolean("holdfast.sync")) return ifTemporary;
  const bytes = "memory" in config ? budgetedDefault(definition.name, config.memory) : null;
  return bytes === null ? definition.defaultValue : String(bytes);
}
