// Writes docs/configuration.md from the definitions (src/core/config).
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";
import { install } from "./install.mjs";

await install();
const { configurationDocument } = await import("../src/core/config/documentation.ts");
writeFileSync(join(root, "docs", "configuration.md"), configurationDocument());
