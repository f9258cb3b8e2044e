import { ownRegistry, READ_TIMEOUT_MS, registryUrlFromEnvironment } from "../admin/registry/own-registry.ts";
import type { RegistryAccess } from "../admin/registry/registry-access.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import type { ClusterChoice } from "./options.ts";
import { chosenAccess } from "./which-cluster.ts";

export interface RegistryChoice extends ClusterChoice {
  readonly schemaRegistry?: readonly URL[];
}

/** Returns the registry in --schema-registry, or else the chosen cluster's own if its address is known. */
export async function chosenRegistry(choice: RegistryChoice, own = ownRegistry): Promise<RegistryAccess | undefined> {
  const { schemaRegistry: urls, commandConfig: file } = choice;
  if (urls !== undefined)
    return file === undefined ? { urls } : (await import("./console-clusters.ts")).registryFromFile(urls, file);
  const { bootstrapServers, runtime, known } = await chosenAccess(choice);
  return own(known?.registryUrls ?? registryUrlFromEnvironment(bootstrapServers).split(","), runtime);
}

/** Like `chosenRegistry`, for a command, which can wait longer for a response than a page of the console. */
export async function patientRegistry(choice: RegistryChoice): Promise<RegistryAccess | undefined> {
  const access = await chosenRegistry(choice);
  return access && { readTimeoutMs: READ_TIMEOUT_MS, ...access };
}

export async function requireRegistry(choice: RegistryChoice): Promise<RegistryAccess> {
  const access = await patientRegistry(choice);
  if (access !== undefined) return access;
  throw new Failure(
    "No schema registry is known for this cluster.",
    "Name one with --schema-registry URL.",
    ExitCode.usage,
  );
}
