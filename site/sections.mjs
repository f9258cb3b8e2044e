// Divides the pages into the sections that the search finds.
import { addressOf } from "./pages.mjs";
import { textOf } from "./tables.mjs";

/** How much a match counts, by the first pattern that fits its page. */
const WEIGHTS = [
  [/^(decisions|development|architecture|contributing|changelog)/, 0.25],
  [/^(json|guide\/embedded-api)/, 0.4],
  [/^(configuration|metrics|protocol)/, 0.5],
  [/^guide\//, 1],
  [/./, 0.8],
];
/** In these pages, each row of a config or a metric is a section. */
const LISTS = ["configuration.html", "metrics.html"];

const sections = new Map();
/** The texts of the links to each address, which name its subject in other words. */
const linkTexts = new Map();

/** A markdown-it plugin that collects a page's sections. It needs the headings' ids and the links' addresses. */
export function collectSections(markdown) {
  markdown.core.ruler.push("sections", ({ tokens, env }) => {
    const path = addressOf(env.source);
    const [, weight] = WEIGHTS.find(([pattern]) => pattern.test(path));
    const page = textOf(tokens[tokens.findIndex(({ tag }) => tag === "h1") + 1]);
    const begin = (token, heading) => {
      const address = token.tag === "h1" ? path : `${path}#${token.attrGet("id")}`;
      return sections.set(address, { address, page, heading, weight, text: "" }).get(address);
    };
    let section;
    let row = null;
    for (const [at, token] of tokens.entries()) {
      if (token.type === "heading_open") section = begin(token, textOf(tokens[at + 1]));
      else if (token.type === "tr_open" && LISTS.includes(path)) {
        const name = /^`(\w+[._][\w.]+)`/.exec(tokens[at + 2].content)?.[1];
        if (name === undefined) continue;
        // A broker and a topic can have configs of the same name, which make one result.
        row = sections.get(`${path}#${name}`);
        if (row !== undefined) continue;
        token.attrSet("id", name);
        row = begin(token, name);
      } else if (token.type === "tr_close") row = null;
      else if (token.type === "fence") section.text += `${token.content.replaceAll("npx --no-install ", "")} `;
      else if (token.type === "inline" && tokens[at - 1].type !== "heading_open") {
        (row ?? section).text += textOf(token) + (tokens[at - 1].tag === "p" ? " " : " · ");
        collectLinks(token.children);
      }
    }
  });
}

function collectLinks(tokens) {
  for (const [at, { meta }] of tokens.entries())
    if (meta?.address !== undefined)
      linkTexts.set(meta.address, new Set(linkTexts.get(meta.address)).add(tokens[at + 1].content));
}

/** Returns the sections of all pages that were rendered. */
export function searchSections() {
  return [...sections.values()]
    .filter(({ text }) => text !== "")
    .map((section) => ({ ...section, links: [...(linkTexts.get(section.address) ?? [])].join(" ") }));
}
