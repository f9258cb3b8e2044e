import type { ClientProperties } from "../admin/client/client-file.ts";
import { ownRegistry, READ_TIMEOUT_MS, registryUrlFromEnvironment } from "../admin/registry/own-registry.ts";
import type { RegistryAccess } from "../admin/registry/registry-access.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { announceRegistry } from "./cluster-notice.ts";
import { givenSelection } from "./cluster-selection.ts";
import type { ClusterChoice } from "./options.ts";
import { chosenAccess, givenProperties, ownOption } from "./which-cluster.ts";

export interface RegistryChoice extends ClusterChoice {
  readonly schemaRegistry?: readonly URL[];
}

/** Returns the registry in --schema-registry, or else the chosen cluster's own if its address is known. */
export async function chosenRegistry(choice: RegistryChoice, own = ownRegistry): Promise<RegistryAccess | undefined> {
  const given = choice.schemaRegistry && (await givenSelection(choice));
  const urls = ownOption(choice, "schemaRegistry", given);
  if (urls !== undefined) {
    const access = await withLogin(urls, await givenProperties(choice, given));
    await announceRegistry(choice.run, urls, given?.named);
    return access;
  }
  const { bootstrapServers, runtime, known, selection } = await chosenAccess(choice);
  const { named } = selection;
  if (named?.registryUrls === undefined)
    return own(known?.registryUrls ?? registryUrlFromEnvironment(bootstrapServers).split(","), runtime);
  const access = await withLogin(named.registryUrls, named.properties);
  if (!named.forwardsLogin) return access;
  const shared = own(named.registryUrls.map(String), runtime) as RegistryAccess;
  return { ...shared, tls: access.tls ?? shared.tls };
}

async function withLogin(urls: readonly URL[], properties: ClientProperties | undefined): Promise<RegistryAccess> {
  if (properties === undefined) return { urls };
  const { registryAccess } = await import("../admin/registry/registry-access.ts");
  properties.checkSecurity();
  return registryAccess(urls, properties, properties.locate());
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
    "Name one with --schema-registry URL, or with NAME.schema.registry.url in the clusters file.",
    ExitCode.usage,
  );
}
