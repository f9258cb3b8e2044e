// Builds the console with simulated brokers, and the docs, as a static site; see docs/guide/site.md.
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { gzipSync } from "node:zlib";
import { digest, root, step } from "./build.mjs";
import { completePageNotices } from "./notices.mjs";
import { repositoryAddress } from "./repository-address.mjs";
import { buildTabWorker } from "./tab-worker.mjs";

/** An error that the user can fix. Its message is a complete sentence. */
export class SiteFailure extends Error {}

const WORKER = "tab-worker.js";

/**
 * Writes the site to dist/site. With `--into folder`, adds this release to an existing site and
 * keeps the site's other releases, because a link to a run needs the release that created the link.
 */
export async function writeSite(words) {
  const [option, folder, ...rest] = words;
  if (words.length > 0 && (option !== "--into" || folder === undefined || rest.length > 0))
    throw new SiteFailure(
      `Invalid arguments: ${words.join(" ")}. The only option is "--into FOLDER", the folder of an existing site.`,
    );
  const site = folder === undefined ? join(root, "dist", "site") : resolve(folder);
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const source = findSource();
  mkdirSync(join(root, "dist"), { recursive: true });
  const built = mkdtempSync(join(root, "dist", "site-"));
  try {
    await writeRelease(built);
    const page = join(built, "index.html");
    if (source !== null)
      writeFileSync(page, readFileSync(page, "utf8").replace("<html", `<html data-source="${source}"`));
    if (folder === undefined) rmSync(site, { recursive: true, force: true });
    const release = join(site, "releases", version);
    expectSameBrokers(release, built, version);
    rmSync(release, { recursive: true, force: true });
    cpSync(built, release, { recursive: true });
  } finally {
    rmSync(built, { recursive: true, force: true });
  }
  writeFirstPage(site, version);
  await writeDocs(join(site, "docs")).catch((error) => {
    throw new SiteFailure(error.message);
  });
  const { files, bytes } = writeServiceWorker(site, version);
  process.stdout.write(
    `${site}: Holdfast ${version}, ${files} files, ${Math.round(bytes / 1000)} kB compressed, and its docs. Any static host can serve this folder.\n`,
  );
}

function findSource() {
  try {
    const source = repositoryAddress(root);
    if (source === null)
      process.stderr.write(
        "The site gets no link to its source: this clone has no origin on the web. Set HOLDFAST_REPOSITORY.\n",
      );
    return source;
  } catch (error) {
    throw new SiteFailure(error.message);
  }
}

async function writeRelease(folder) {
  const web = join(root, "src", "console", "web");
  const vite = join(root, "node_modules", "vite", "bin", "vite.js");
  const config = join(web, "vite.config.ts");
  const pages = step("Building the pages with simulated brokers", process.execPath, [
    ...[vite, "build", web, "--config", config, "--logLevel", "warn"],
    ...["--mode", "site", "--outDir", folder],
  ]);
  // Building the pages empties the output folder, so the worker is built in a temporary folder
  // first.
  const worker = mkdtempSync(join(root, "dist", "worker-"));
  try {
    await Promise.all([pages, buildTabWorker(root, worker)]);
    cpSync(worker, folder, { recursive: true });
    completePageNotices(folder);
  } finally {
    rmSync(worker, { recursive: true, force: true });
  }
}

/** The docs have their own dependencies, so that `npm start` need not install them. */
async function writeDocs(folder) {
  const tools = join(root, "site");
  const stamp = join(tools, "node_modules", ".holdfast-install");
  const wanted = digest([readFileSync(join(tools, "package-lock.json")), process.platform, process.arch]);
  if (!existsSync(stamp) || readFileSync(stamp, "utf8") !== wanted) {
    const options = ["--prefix", "site", "--no-audit", "--no-fund", "--ignore-scripts"];
    await step("Installing the tools for the docs", "npm", ["ci", ...options]);
    writeFileSync(stamp, wanted);
  }
  await step("Building the docs", process.execPath, [join(tools, "build.mjs"), folder]);
}

/**
 * Throws if the simulated brokers of an existing release have changed, because links to that
 * release's runs would then silently replay different runs.
 */
function expectSameBrokers(release, built, version) {
  const old = join(release, WORKER);
  if (!existsSync(old) || readFileSync(old).equals(readFileSync(join(built, WORKER)))) return;
  throw new SiteFailure(
    `${release} contains a different build of the simulated brokers, which existing links to runs of ${version} need.\n` +
      `Increase "version" in package.json, or delete that folder, which breaks those links.`,
  );
}

/** Writes the site's index page, which shows the newest release. */
function writeFirstPage(site, version) {
  const page = readFileSync(join(site, "releases", version, "index.html"), "utf8");
  writeFileSync(join(site, "index.html"), page.replaceAll('="./assets/', `="./releases/${version}/assets/`));
  // Without this file, GitHub Pages would omit files whose names begin with an underscore.
  writeFileSync(join(site, ".nojekyll"), "");
}

/** Writes a service worker that caches the newest release for offline use. */
function writeServiceWorker(site, version) {
  const folder = join(site, "releases", version);
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  const hash = createHash("sha256").update(readFileSync(join(site, "index.html")));
  let bytes = 0;
  for (const path of paths) {
    const content = readFileSync(path);
    hash.update(content);
    bytes += gzipSync(content).length;
  }
  const files = ["./", ...paths.map((path) => relative(site, path).split(sep).join("/"))];
  const script = readFileSync(join(root, "scripts", "service-worker.js"), "utf8")
    .replace('"DIGEST"', JSON.stringify(hash.digest("hex").slice(0, 16)))
    .replace('["FILES"]', JSON.stringify(files));
  writeFileSync(join(site, "service-worker.js"), script);
  return { files: files.length, bytes };
}
