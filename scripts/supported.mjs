// Writes docs/protocol.md and the README's list of supported APIs from the handler
// registry.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";
import { install } from "./install.mjs";

await install();
const { protocolDocument, withSupportedApis } = await import("../src/core/server/handlers/documentation.ts");
const readme = join(root, "README.md");
writeFileSync(readme, withSupportedApis(readFileSync(readme, "utf8")));
writeFileSync(join(root, "docs", "protocol.md"), protocolDocument());
