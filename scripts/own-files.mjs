// Writes the table of Holdfast's own files in docs/development/storage.md.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { root } from "./build.mjs";

const PAGE = join(root, "docs", "development", "storage.md");
const FOLDERS = { directory: "", log: "TOPIC-N/", copy: "TOPIC-N.*/" };

/** Returns the page with the current table. */
export async function storageDocument() {
  const { OWN_FILES } = await import("../src/core/storage/files/own-files.ts");
  const rows = Object.values(OWN_FILES).map(({ name, place, shape, holds, absent, damaged, old, copied }) => {
    const path = `${FOLDERS[place]}${name.replace(/^\./, "*.").replace(/\.$/, ".*")}${shape === "folder" ? "/" : ""}`;
    return `| \`${path}\` | ${[holds, absent, damaged, old, copied].map((text) => text ?? "–").join(" | ")} |\n`;
  });
  return readFileSync(PAGE, "utf8").replace(/(?<=\| copied \|\n\|---.*\n)(\|.*\n)*/, () => rows.join(""));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  writeFileSync(PAGE, await storageDocument());
}
