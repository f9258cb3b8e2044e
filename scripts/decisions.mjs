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
  Foundations: [1, 2, 13, 62, 73, 74],
  "Replication and elections": [9, 16, 19, 24, 36, 37, 50, 75],
  "Failure detection and networks": [20, 56, 59, 84, 91, 92],
  "Storage and syncs": [10, 11, 15, 21, 23, 27, 49, 65, 72, 88],
  "Damage and repair": [14, 34, 35, 55, 66, 67],
  "Retention, compaction and the undo": [51, 70, 71, 77, 93],
  "Backups and tiered storage": [41, 48, 52, 53, 61, 98, 99, 114],
  "Topics, groups and dead letters": [6, 26, 30, 33, 68, 79],
  "Memory and speed": [25, 28, 89, 94, 106, 109],
  Security: [31, 32, 40, 100, 101, 113],
  Schemas: [17, 45, 46, 63, 64],
  "Operations and health": [42, 57, 58, 90, 102, 103],
  "Clusters for tests": [3, 4, 5, 39, 43, 69, 104, 105, 111],
  "Commands, console and course": [12, 18, 22, 29],
  "Build and release": [7, 44, 108],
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
  const rows = EXTENSIONS.map(({ message, fields, purpose, decision }) => {
    const own = new Set(fields.map((field) => `\`${field.split(".")[1]}\``));
    const name = names.find((each) => Number.parseInt(each, 10) === decision);
    const link = decision === undefined ? "" : ` ([decision ${decision}](${name}))`;
    return `| ${message} | ${[...own].join(", ")} | ${purpose}${link} |\n`;
  });
  return new Map([
    [
      join(folder, "README.md"),
      `# Decisions\n\nEach states a choice that a reader might question, its reason and its cost.\n\n${indexOf(names).join("\n")}`,
    ],
    [join(folder, names[0]), read(names[0]).replace(/(?<=^\|---.*\n)(\|.*\n)+/m, () => rows.join(""))],
  ]);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await install();
  for (const [path, text] of await decisionDocuments()) writeFileSync(path, text);
}
