// Writes the lists of commands, rights and metrics into their pages (src/cli/reference).
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";
import { install } from "./install.mjs";

await install();
const { GENERATED_LISTS, withList } = await import("../src/cli/reference/generated-lists.ts");
for (const [page, list] of GENERATED_LISTS) {
  const path = join(root, page);
  writeFileSync(path, withList(readFileSync(path, "utf8"), await list()));
}
