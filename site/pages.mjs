// Decides where each document is on the site, and how pages link to each other.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { repositoryAddress } from "../scripts/repository-address.mjs";

export const root = fileURLToPath(new URL("..", import.meta.url));

export const REPOSITORY = repositoryAddress(root);

export const DOCUMENTS = [
  ...["README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md"],
  ...readdirSync(join(root, "docs"), { recursive: true })
    .filter((name) => name.endsWith(".md"))
    .map((name) => `docs/${name.replaceAll("\\", "/")}`),
];

export function read(path) {
  const text = readFileSync(join(root, path), "utf8");
  return REPOSITORY === null ? text : text.replaceAll("<this repository>", REPOSITORY);
}

/** Returns the path on the site of a document, or of another file of the repository. */
export function addressOf(path) {
  if (!DOCUMENTS.includes(path)) return `files/${path}`;
  if (path === "README.md") return "overview.html";
  return path
    .replace(/^docs\//, "")
    .replace("README", "index")
    .replace(/\.md$/, ".html")
    .toLowerCase();
}

/** Returns the relative URL from a document's page to a path on the site. */
export function urlFrom(source, address) {
  return posix.relative(posix.dirname(addressOf(source)), address);
}

/** Matches an address of the course in the console of `npm start`, and captures its route. */
const LOCAL_COURSE = /^http:\/\/127\.0\.0\.1:9080\/(?:tab\/#\/)?((?:learn)?(?:\?.*)?)$/;

/**
 * Converts a link of `source` for its page. `address` is the target's place on the site. `file` is set if the target
 * is not a page, and must be copied. A link to the local course leads to the site's own course, which needs no cluster.
 * Throws if the target does not exist.
 */
export function linkFrom(source, target) {
  const route = LOCAL_COURSE.exec(target)?.[1];
  if (route !== undefined) return { href: `${urlFrom(source, "..")}/${route === "" ? "" : `#/${route}`}` };
  if (/^([a-z]+:|#)/.test(target)) return { href: target };
  const [relative, anchor] = target.split("#");
  let path = posix.join(posix.dirname(source), relative);
  if (statSync(join(root, path), { throwIfNoEntry: false })?.isDirectory()) path = posix.join(path, "README.md");
  if (!statSync(join(root, path), { throwIfNoEntry: false }))
    throw new Error(`${source} links to ${path}, which does not exist.`);
  const hash = anchor === undefined ? "" : `#${anchor}`;
  const href = urlFrom(source, addressOf(path)) + hash;
  return DOCUMENTS.includes(path) ? { href, address: addressOf(path) + hash } : { href, file: path };
}

const CONTENTS = "docs/contents.md";

/** The site's navigation, which is the table of all pages. */
export const NAVIGATION = [...read(CONTENTS).matchAll(/^\| (.+?) \| (\[.+) \|$/gm)].map(([, title, links]) => ({
  title,
  pages: [...links.matchAll(/\[(.+?)\]\((.+?)\)/g)].map(([, name, target]) => ({
    name,
    address: linkFrom(CONTENTS, target).address,
  })),
}));
