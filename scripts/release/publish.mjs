// @ts-check
// Sends the built forms to their registries: docs/development/releases.md. No registry has a default address.
import { buildForm } from "./form.mjs";
import { NAMES } from "./names.mjs";
import { go } from "./registries/go.mjs";
import { maven } from "./registries/maven.mjs";
import { npm } from "./registries/npm.mjs";
import { chart, image } from "./registries/oci.mjs";
import { pypi } from "./registries/pypi.mjs";

const REGISTRIES = { npm, pypi, image, chart, go, maven };
/**
 * The forms that must be published before a form. The chart needs its image, and the Go module the command that it runs.
 * Maven's bundle is last, because it is the only upload that a second run would duplicate.
 * @type {Record<string, string[]>}
 */
const AFTER = { chart: ["image"], go: ["npm"], maven: ["npm", "pypi", "image", "chart", "go"] };

/** @type {(directory: string, scratch: string) => Promise<string>} */
async function publish(directory, scratch) {
  const targets = Object.entries(REGISTRIES).map(([name, prepare]) => {
    const variable = `HOLDFAST_PUBLISH_${name.toUpperCase()}`;
    return { name, prepare, variable, address: process.env[variable] ?? "" };
  });
  const chosen = targets.filter(({ address }) => address !== "");
  if (chosen.length === 0)
    return `Nothing was published, because none of ${targets.map(({ variable }) => variable).join(", ")} is set.`;
  if (NAMES.repository === null)
    throw new Error("Nothing was published, because scripts/release/names.json does not have the owner's names yet.");
  // A registry never takes a version back, so everything is checked before anything is sent.
  const uploads = chosen.map(({ prepare, address }) => prepare(directory, address, scratch));
  /** @type {Map<string, string>} */
  const problems = new Map();
  for (const [index, { name }] of chosen.entries()) {
    const awaited = AFTER[name]?.find((each) => problems.has(each));
    try {
      if (awaited === undefined) await uploads[index]();
      else problems.set(name, `waits for ${awaited}`);
    } catch (error) {
      problems.set(name, `failed: ${error instanceof Error ? error.message : error}`);
    }
  }
  const report = targets
    .map(
      ({ name, variable, address }) =>
        `${name}: ${problems.get(name) ?? (address ? "published" : `${variable} is not set`)}`,
    )
    .join("\n");
  if (problems.size > 0) throw new Error(`${report}\nTo continue, run this command again with the same files.`);
  return report;
}

await buildForm(publish);
