// Writes docs/protocol.md and the README's list of supported APIs from the last build's handler
// registry.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, root } from "./build.mjs";
import { install } from "./install.mjs";

await install();
await build([]);
const { protocolDocument, withSupportedApis } = await import("../dist/src/core/server/handlers/documentation.js");
const readme = join(root, "README.md");
writeFileSync(readme, withSupportedApis(readFileSync(readme, "utf8")));
writeFileSync(join(root, "docs", "protocol.md"), protocolDocument());
