import { join } from "node:path";
import { fieldsOf } from "../../src/embedded/compose/fields.ts";
import { readProject } from "../../src/embedded/compose/project.ts";
import { repositoryRoot } from "../../test/support/repository.ts";
import type { NodeConfig, Settings } from "./node-config.ts";
import { configFromScript } from "./start-script.ts";

const COMPOSE_FILE = "examples/compose.yaml";
const START_SCRIPT = "scripts/release/image/etc/kafka/docker/run";

/** Returns the config that the image gets from the compose file. `serve --container` then adds the image's defaults. */
export function imageConfig(id: number, folder: string): NodeConfig {
  const service = readProject([join(repositoryRoot(), COMPOSE_FILE)], {}, []).services[`kafka-${id}`];
  if (service === undefined) throw new Error(`${COMPOSE_FILE} no longer has the service kafka-${id}.`);
  const variables = { ...(fieldsOf(service.environment) as Settings), HOLDFAST_READY_FILE: join(folder, "ready") };
  const config = configFromScript(join(repositoryRoot(), START_SCRIPT), variables, folder);
  // The node would otherwise take this machine's files for mounted ones.
  return { ...config, environment: { ...config.environment, HOLDFAST_IMAGE_ROOT: folder } };
}
