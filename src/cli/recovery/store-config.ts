import { readFileSync } from "node:fs";
import { decodeProperties } from "../../core/config/file-text.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { nodeConfigFrom } from "../../core/config/node-config-from.ts";
import { type Property, parseProperties } from "../../core/config/properties.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";
import type { ConfigOptions } from "../../runtime/process/properties-file.ts";

/** A broker that is never started, so that the store's configs are read and checked like a broker's. */
const BROKER = {
  "process.roles": "broker,controller",
  "node.id": "1",
  listeners: "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
  "controller.listener.names": "CONTROLLER",
  "controller.quorum.voters": "1@127.0.0.1:9093",
  "remote.log.storage.system.enable": "true",
};
const PREFIX = "remote.log.storage.manager.impl.prefix";
const OTHER_VARIABLE = /^KAFKA_(?!(CFG_)?(RSM_|REMOTE_LOG_STORAGE_MANAGER_|CONFIG_PROVIDERS))/;

/** Returns the configs of the remote store from the file, the environment and --set. All others are ignored. */
export function loadStoreConfig({ config: path, set }: ConfigOptions): NodeConfig {
  const given = new Map(path === undefined ? [] : readProperties(path));
  const pairs = set.map((pair) => /^(.*?)=(.*)$/s.exec(pair) ?? []);
  const overrides = new Map(pairs.map(([, name = "", value = ""]) => [name.trim(), value.trim()]));
  const prefix = overrides.get(PREFIX) ?? given.get(PREFIX)?.value.trim() ?? "rsm.config.";
  for (const properties of [given, overrides]) {
    for (const name of properties.keys())
      if (![prefix, "remote.log.storage.manager.", "config.providers"].some((start) => name.startsWith(start)))
        properties.delete(name);
  }
  const { config, problems } = nodeConfigFrom({
    properties: given,
    overrides: new Map([...overrides, ...Object.entries(BROKER)]),
    environment: Object.fromEntries(Object.entries(process.env).filter(([name]) => !OTHER_VARIABLE.test(name))),
    files: PROCESS_FILES,
    workingDirectory: process.cwd().replaceAll("\\", "/"),
  });
  if (config !== null) return config;
  throw new Failure(
    `The store's configs have errors:\n${problems.map(({ message }) => message).join("\n")}`,
    "Give the lost brokers' configs with --config FILE or --set NAME=VALUE.",
    ExitCode.usage,
  );
}

/** Returns whether a properties file turns tiered storage on. */
export function enablesTiers(path: string): boolean {
  return readProperties(path).get("remote.log.storage.system.enable")?.value.trim().toLowerCase() === "true";
}

function readProperties(path: string): ReadonlyMap<string, Property> {
  try {
    return parseProperties(decodeProperties(readFileSync(path)));
  } catch (error) {
    throw new Failure(`The configuration file ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
}
