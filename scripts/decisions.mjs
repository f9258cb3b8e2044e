// Writes the index of docs/decisions, and the table of Holdfast's own fields in decision 1.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { build, root } from "./build.mjs";
import { install } from "./install.mjs";

const folder = join(root, "docs", "decisions");
const read = (name) => readFileSync(join(folder, name), "utf8");

/** Returns the current texts by their paths. */
export async function decisionDocuments() {
  const { EXTENSIONS } = await import("../dist/test/conformance/own-fields.js");
  const names = readdirSync(folder)
    .filter((name) => /^\d{4}-/.test(name))
    .sort();
  const index = names.map((name) => read(name).replace(/^# (\d+)\. (.*)[\s\S]*/, `$1. [$2](${name})\n`));
  const rows = EXTENSIONS.map(({ message, fields, purpose, decision }) => {
    const own = new Set(fields.map((field) => `\`${field.split(".")[1]}\``));
    const name = names.find((each) => Number.parseInt(each, 10) === decision);
    const link = decision === undefined ? "" : ` ([decision ${decision}](${name}))`;
    return `| ${message} | ${[...own].join(", ")} | ${purpose}${link} |\n`;
  });
  return new Map([
    [
      join(folder, "README.md"),
      `# Decisions\n\nEach states a choice that a reader might question, its reason and its cost.\n\n${index.join("")}`,
    ],
    [join(folder, names[0]), read(names[0]).replace(/(?<=^\|---.*\n)(\|.*\n)+/m, () => rows.join(""))],
  ]);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await install();
  await build([]);
  for (const [path, text] of await decisionDocuments()) writeFileSync(path, text);
}
