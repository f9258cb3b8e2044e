// Applies names.json, the one place for the repository's address and the packages' names, to all files that use them.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { root } from "../build.mjs";

const read = (path) => readFileSync(join(root, path), "utf8");
const quoted = (text) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
/** Returns the start of the file names that npm and pip give their archives. */
export const archiveOf = (name) => name.replace("@", "").replace("/", "-");
export const wheelOf = (name) => name.replace(/[-.]/g, "_").toLowerCase();

export const NAMES = JSON.parse(read("scripts/release/names.json"));

/** Returns the rules that replace the names in the manifests with `names`: [paths, pattern, replacement]. */
function rulesFor({ repository, npm, pypi, mavenGroup, image }) {
  const oldNpm = JSON.parse(read("package.json")).name;
  const [, oldPypi] = /^name = "(.*)"/m.exec(read("bindings/python/pyproject.toml"));
  const [, oldGroup] = /<groupId>(.*?)</.exec(read("bindings/java/pom.xml"));
  const [, oldImage] = /image: (.*):/.exec(read("examples/compose.yaml"));
  const [, oldModule] = /^module (.*)/m.exec(read("bindings/go/go.mod"));
  const module = repository === null ? oldModule : `${repository.replace("https://", "")}/bindings/go`;
  const swap = (paths, before, old, after, now) => [
    paths,
    new RegExp(`(?<=${before})${quoted(old)}(?=${after})`, "gm"),
    now,
  ];
  const rules = [
    swap(/^package(-lock)?\.json$/, '"name": "', oldNpm, '"', npm),
    swap(
      /\.(md|ts)$/,
      '(from |require\\(|import\\(|["\\[])"',
      oldNpm,
      "/(vitest|jest|testcontainers|protocol|sim)",
      npm,
    ),
    swap(/\.(md|ts)$/, '(from |require\\(|import\\()"', oldNpm, '"', npm),
    swap(/\.(md|ts)$/, "[ /]", archiveOf(oldNpm), "-[\\d.]+\\.tgz", archiveOf(npm)),
    swap(/pyproject\.toml$/, '^\\[project\\]\\nname = "', oldPypi, '"', pypi),
    swap(/\.md$/, "/", wheelOf(oldPypi), "-[\\d.]+-py3", wheelOf(pypi)),
    swap(/\.(md|xml)$/, "<groupId>|-DgroupId=", oldGroup, "[< ]", mavenGroup),
    swap(/\.md$/, '["`]', oldGroup, ":holdfast-", mavenGroup),
    swap(/\.(md|ts|mjs|yaml)$/, '[ `"]', oldImage, ":", image),
    swap(/\.(md|yaml)$/, "repository: ", oldImage, ",|$", image),
    swap(
      /^bindings\/go\/go\.mod$|\/go\.md$/,
      "^module |-require=|-replace=|go doc -all ",
      oldModule,
      "[@=`]|$",
      module,
    ),
    swap(/\.go$|\/go\.(md|test\.ts)$/, '^\\+?\\t"|import \\("', oldModule, '(/kafka|/network|/redpanda)?"', module),
  ];
  if (repository === null) return rules;
  const scm = `  <url>${repository}</url>\n  <scm>\n    <url>${repository}</url>\n    <connection>scm:git:${repository}.git</connection>\n  </scm>\n`;
  return [
    ...rules,
    [
      /README\.md$|(getting-started|pytest)\.md$|examples\.slow\.test\.ts$/,
      /(?<=git clone ).*(?= holdfast &&| \.\.\/holdfast$)/gm,
      repository,
    ],
    [
      /^package\.json$/,
      /^( {2}"repository".*\n)?(?= {2}"license")/m,
      `  "repository": { "type": "git", "url": "git+${repository}.git" },\n`,
    ],
    [/pyproject\.toml$/, /^(urls\..*\n)?(?=requires-python)/m, `urls.Repository = "${repository}"\n`],
    [/^bindings\/java\/pom\.xml$/, /^( {2}<url>[\s\S]*<\/scm>\n)?(?= {2}<licenses>)/m, scm],
  ];
}

/** Returns the new texts of the files that `names` changes, by their paths. */
export function renamedFiles(names) {
  if (names.repository !== null && !/^https:\/\/[\w.-]+(\/[\w.-]*\w)+(?<!\.git)$/.test(names.repository))
    throw new Error(
      `repository is ${names.repository}, but must be null or like https://HOST/OWNER/NAME, without .git.`,
    );
  const rules = rulesFor(names);
  const changed = new Map();
  const paths = execFileSync("git", ["ls-files", "-z"], { cwd: root, encoding: "utf8" }).split("\0");
  for (const path of paths) {
    const own = rules.filter(([applies]) => applies.test(path));
    if (own.length === 0 || !existsSync(join(root, path))) continue;
    const before = read(path);
    const after = own.reduce((text, [, pattern, now]) => text.replace(pattern, () => now), before);
    if (after !== before) changed.set(path, after);
  }
  return changed;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  for (const [path, text] of renamedFiles(NAMES)) {
    writeFileSync(join(root, path), text);
    process.stdout.write(`${path}\n`);
  }
}
