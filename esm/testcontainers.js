// For `import`. It takes turns with index.js.
import { createRequire } from "node:module";

createRequire(import.meta.url)("../cjs/installation.cjs").check();
const last = Symbol.for("holdfast.import");
globalThis[last] = Promise.allSettled([globalThis[last]]).then(() => import("../dist/lib/testcontainers.js"));
const library = await globalThis[last];

export const {
  GenericContainer,
  KafkaContainer,
  Network,
  RedpandaContainer,
  SchemaRegistryContainer,
  StartedKafkaContainer,
  StartedNetwork,
  StartedRedpandaContainer,
  StartedSchemaRegistryContainer,
} = library;
