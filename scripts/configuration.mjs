// Writes docs/configuration.md from the definitions of the last build (src/core/config).
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, root } from "./build.mjs";
import { install } from "./install.mjs";

await install();
await build([]);
const { configurationDocument } = await import("../dist/src/core/config/documentation.js");
writeFileSync(join(root, "docs", "configuration.md"), configurationDocument());
