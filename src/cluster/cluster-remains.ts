import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isUuid } from "../core/base/uuid.ts";
import { decodeProperties } from "../core/config/file-text.ts";
import { parseProperties } from "../core/config/properties.ts";
import type { EngineName } from "./engine.ts";
import type { ClusterPorts } from "./port-plan.ts";

/** The facts about a cluster that its brokers' files contain. They replace a lost `cluster.json`. */
export interface ClusterRemains {
  /** The different cluster ids in the brokers' directories; empty if none is formatted. */
  readonly clusterIds: readonly string[];
  readonly engine: EngineName;
  readonly brokerCount: number;
  /** Ports of the last start; null unless the configuration of every broker is intact. */
  readonly ports: ClusterPorts | null;
}

/** Reads the brokers' directories and configuration files in the data directory of a cluster. */
export function readRemains(directory: string): ClusterRemains {
  // A broker that has lost its directory is still a voter, so its other files count too.
  const names = ["", "config", "logs"].flatMap((folder) => listIfPresent(join(directory, folder)));
  const brokerCount = Math.max(0, ...names.map((name) => Number(/^broker-(\d{1,3})(\.|$)/.exec(name)?.[1] ?? 0)));
  const ids = Array.from({ length: brokerCount }, (_, index) => index + 1);
  const clusterIds = ids.map((id) => readSettings(join(directory, `broker-${id}`, "meta.properties"))("cluster.id"));
  const isStamped = ids.some((id) => existsSync(join(directory, `broker-${id}`, "holdfast.version")));
  return {
    clusterIds: [...new Set(clusterIds.filter(isUuid))],
    engine: isStamped ? "holdfast" : "kafka",
    brokerCount,
    ports: readPorts(ids.map((id) => join(directory, "config", `broker-${id}.properties`))),
  };
}

function readPorts(configFiles: readonly string[]): ClusterPorts | null {
  const brokers = configFiles.map((file) => {
    const setting = readSettings(file);
    const listeners = setting("listeners").split(",");
    return {
      client: portOf(listeners[0]),
      controller: portOf(listeners.find((each) => each.startsWith("CONTROLLER:"))),
      http: portOf(setting("http.listeners")),
      advertised: listeners.filter((each) => each.startsWith("ADVERTISED")).map(portOf),
    };
  });
  const all = brokers.flatMap(({ client, controller, http, advertised }) => [client, controller, http, ...advertised]);
  if (all.includes(0) || new Set(all).size < all.length) return null;
  return {
    brokers: brokers.map(({ client }) => client),
    controllers: brokers.map(({ controller }) => controller),
    http: brokers.map(({ http }) => http),
    advertised: brokers.map(({ advertised }) => advertised),
    console: null,
  };
}

/** Returns the port at the end of a listener, or 0 if there is none. */
function portOf(listener = ""): number {
  return Number(/:(\d{1,5})$/.exec(listener)?.[1] ?? 0);
}

/** Returns a lookup for the values in a properties file. A missing file or property yields "". */
function readSettings(path: string): (name: string) => string {
  if (!existsSync(path)) return () => "";
  const properties = parseProperties(decodeProperties(readFileSync(path)));
  return (name) => properties.get(name)?.value ?? "";
}

function listIfPresent(directory: string): string[] {
  return existsSync(directory) ? readdirSync(directory) : [];
}
