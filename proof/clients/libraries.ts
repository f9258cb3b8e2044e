import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { BrokerCommand } from "../../src/cluster/engine.ts";
import { repositoryRoot } from "../../test/support/repository.ts";
import { pythonClients, pythonPath } from "../../test/support/tools.ts";

export const LIBRARY_NAMES = ["kafkajs", "librdkafka"] as const;
export type LibraryName = (typeof LIBRARY_NAMES)[number];

/** A client library, with the program that uses it and the names of that program's clients. */
export interface Library {
  /** Name of the library, and of the topic that its producers write to. */
  readonly name: LibraryName;
  readonly command: BrokerCommand;
  readonly idempotent: string;
  readonly transactional: string;
  readonly groups: readonly string[];
}

/** Returns a library, after downloading it if necessary. */
export async function loadLibrary(name: LibraryName): Promise<Library> {
  const common = { name, idempotent: `${name}-idempotent`, transactional: `${name}-transactional` };
  if (name === "kafkajs") {
    const args = [fileURLToPath(new URL("kafkajs.ts", import.meta.url))];
    return { ...common, command: { file: process.execPath, args, env: {} }, groups: ["kafkajs-classic-group"] };
  }
  const args = [join(repositoryRoot(), "proof", "clients", "librdkafka.py")];
  const command = { file: "python3", args, env: pythonPath(await pythonClients()) };
  return { ...common, command, groups: ["librdkafka-classic-group", "librdkafka-consumer-group"] };
}
