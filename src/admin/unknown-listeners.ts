import { Failure } from "../runtime/failure.ts";
import type { Admin } from "./admin.ts";
import { type ConfigChange, configEntries, type Resource } from "./configs.ts";

const LISTENER_PREFIX = "listener.name.";

/**
 * Returns a warning for each config that is set for a listener that the brokers do not have. Brokers
 * accept such configs, because the listener may be added later.
 */
export async function unknownListenerWarnings(
  admin: Admin,
  resource: Resource,
  changes: readonly ConfigChange[],
): Promise<string[]> {
  const prefixed = changes.filter(({ name, value }) => value !== null && name.startsWith(LISTENER_PREFIX));
  if (resource.type !== "broker" || prefixed.length === 0) return [];
  let known: string[];
  try {
    known = await fetchListenerNames(admin, resource);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return [`The names of the listeners cannot be checked. ${error.message}`];
  }
  const added = listenerNames(changes.find(({ name }) => name === "listeners")?.value ?? "");
  return prefixed
    .filter(({ name }) => ![...known, ...added].some((listener) => name.startsWith(`${LISTENER_PREFIX}${listener}.`)))
    .map(
      ({ name }) => `${name} has no effect, because there is no such listener. The listeners are ${known.join(", ")}.`,
    );
}

async function fetchListenerNames(admin: Admin, { name }: Resource): Promise<string[]> {
  const ids = name === "" ? (await admin.metadata([])).brokers.map(({ nodeId }) => String(nodeId)) : [name];
  const entries = await Promise.all(
    ids.map((id) => configEntries(admin, { type: "broker", name: id }, ["listeners", "controller.listener.names"])),
  );
  return [...new Set(entries.flat().flatMap(({ value }) => listenerNames(value ?? "")))].sort();
}

/** Returns the names in a list of listeners, in lower case as in the names of configs. */
function listenerNames(list: string): string[] {
  return list
    .split(",")
    .map((each) => each.split("://")[0].trim().toLowerCase())
    .filter((name) => name !== "");
}
