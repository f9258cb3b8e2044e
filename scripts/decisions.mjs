// Writes the index of docs/decisions, and the table of Holdfast's own fields in decision 1.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { root } from "./build.mjs";
import { install } from "./install.mjs";

const folder = join(root, "docs", "decisions");
const read = (name) => readFileSync(join(folder, name), "utf8");

/** The decisions' numbers by subject. */
const SUBJECTS = {
  Foundations: [1, 2, 62, 73, 74],
  Replication: [91, 92, 109],
  "Storage and repair": [34, 35, 55, 65],
  "Retention, compaction and the undo": [51, 70, 93],
  "Backups and tiered storage": [41, 48, 53, 98, 99, 114],
  Memory: [89, 94],
  Security: [100, 101],
  "Schemas and records": [17, 45, 46, 63, 64, 79],
  "Operations and health": [42, 57, 103],
  "Clusters for tests": [3, 39, 43, 105],
  "Build and release": [7, 44],
};

/** Returns the sections of the index. Throws if a decision has no subject. */
function indexOf(names) {
  const isAmong = (numbers, name) => numbers.includes(Number.parseInt(name, 10));
  const missing = names.find((name) => !isAmong(Object.values(SUBJECTS).flat(), name));
  if (missing !== undefined) throw new Error(`${missing} has no subject. Add it to SUBJECTS in scripts/decisions.mjs.`);
  const item = (name) => read(name).replace(/^# (\d+)\. (.*)[\s\S]*/, `- [$2](${name}) ($1)\n`);
  return Object.entries(SUBJECTS).map(([subject, numbers]) => {
    const own = names.filter((name) => isAmong(numbers, name));
    return `## ${subject}\n\n${own.map(item).join("")}`;
  });
}

/** Returns the current texts by their paths. */
export async function decisionDocuments() {
  const { EXTENSIONS } = await import("../test/conformance/own-fields.ts");
  const names = readdirSync(folder)
    .filter((name) => /^\d{4}-/.test(name))
    .sort();
  const rows = EXTENSIONS.map(({ message, fields, purpose, decision, page }) => {
    const own = new Set(fields.map((field) => `\`${field.split(".")[1]}\``));
    const name = names.find((each) => Number.parseInt(each, 10) === decision);
    const target = name ?? (page && `../development/${page}`);
    return `| ${message} | ${[...own].join(", ")} | ${target ? `[${purpose}](${target})` : purpose} |\n`;
  });
  return new Map([
    [
      join(folder, "README.md"),
      `# Decisions\n\nEach states a choice that spans modules, its reason and its cost. A reason that concerns one module is a comment there.\n\n${indexOf(names).join("\n")}`,
    ],
    [join(folder, names[0]), read(names[0]).replace(/(?<=^\|---.*\n)(\|.*\n)+/m, () => rows.join(""))],
  ]);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await install();
  for (const [path, text] of await decisionDocuments()) writeFileSync(path, text);
}
