import { join } from "node:path";
import { npmPackage } from "./tools.ts";

const NEST = ["common", "core", "microservices"].map((name) => `@nestjs/${name}@12.9.0`);
const CLIENTS = ["kafkajs@2.2.4", "@platformatic/kafka@2.20.0", "reflect-metadata@0.2.2", "rxjs@7.8.2"];

/** Returns a `node_modules` with the test runners and clients that the guides' TypeScript examples import. */
export async function typeScriptTools(): Promise<string> {
  return join(await npmPackage("vitest@5.1.2", "jest@30.5.2", "@types/node@26", ...NEST, ...CLIENTS), "node_modules");
}
