// Turns the repository's Markdown into web pages with a search index: node site/build.mjs OUTPUT-DIRECTORY.
// All links are relative, so the pages work under any path. `npm run site` installs the tools and runs this.
// Eleventy's plain pages need no inline script and build in seconds. VitePress needs its path at build time. Diagrams
// are SVG files, because Mermaid needs a script, or a browser in the build.
import { cpSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import Eleventy from "@11ty/eleventy";
import highlighting from "@11ty/eleventy-plugin-syntaxhighlight";
import { slug } from "github-slugger";
import anchors from "markdown-it-anchor";
import { layout } from "./layout.mjs";
import { addressOf, DOCUMENTS, linkFrom, read, root } from "./pages.mjs";
import { collectSections, searchSections } from "./sections.mjs";
import { tables } from "./tables.mjs";

const output = resolve(process.argv[2]);
const here = join(root, "site");
/** The packages that run in the browser, with their script and licence. */
const LIBRARIES = {
  minisearch: ["dist/es/index.js", "LICENSE.txt"],
  stemmer: ["index.js", "license"],
  tocbot: ["dist/tocbot.min.js", "LICENSE"],
};
/** Files of the repository that a page links to, other than pages. */
const linkedFiles = new Set();

/** A markdown-it plugin that points links and images at their places on the site. */
function siteLinks(markdown) {
  markdown.core.ruler.push("site-links", ({ tokens, env }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      const attribute = { link_open: "href", image: "src" }[token.type];
      // A link that shows its address must lead to that address.
      if (attribute === undefined || token.markup === "autolink") continue;
      const { href, address, file } = linkFrom(env.source, token.attrGet(attribute));
      token.attrSet(attribute, href);
      token.meta = { address };
      if (file !== undefined) linkedFiles.add(file);
    }
  });
}

function configure(eleventy) {
  eleventy.setUseGitIgnore(false);
  eleventy.ignores.add("site/node_modules/**");
  eleventy.addPlugin(highlighting, { preAttributes: { tabindex: 0 } });
  eleventy.amendLibrary("md", (markdown) =>
    markdown
      .use(siteLinks)
      .use(anchors, { slugify: slug, permalink: anchors.permalink.headerLink() })
      .use(tables)
      .use(collectSections),
  );
  for (const source of DOCUMENTS)
    eleventy.addTemplate(source, read(source), { source, permalink: addressOf(source), templateEngineOverride: "md" });
  eleventy.addTransform("layout", function (content) {
    return layout(
      DOCUMENTS.find((source) => this.page.inputPath.endsWith(`site/${source}`)),
      content,
    );
  });
}

rmSync(output, { recursive: true, force: true });
process.chdir(root);
await new Eleventy("site", output, { config: configure, configPath: false, quietMode: true }).write();
writeFileSync(join(output, "sections.json"), JSON.stringify(searchSections()));
for (const file of linkedFiles) cpSync(join(root, file), join(output, addressOf(file)));
const web = join(root, "src", "console", "web");
cpSync(join(web, "fonts"), join(output, "fonts"), { recursive: true });
cpSync(join(web, "icon.svg"), join(output, "icon.svg"));
cpSync(join(here, "browser"), output, { recursive: true });
for (const [name, [script, licence]] of Object.entries(LIBRARIES)) {
  cpSync(join(here, "node_modules", name, script), join(output, "libraries", `${name}.js`));
  cpSync(join(here, "node_modules", name, licence), join(output, "libraries", `${name}-license.txt`));
}
const styles = [join(web, "styles", "shell.css"), join(here, "docs.css")];
writeFileSync(join(output, "docs.css"), styles.map((path) => readFileSync(path, "utf8")).join("\n"));
