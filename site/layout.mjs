import { addressOf, NAVIGATION, REPOSITORY, read, urlFrom } from "./pages.mjs";

const POLICY = "default-src 'self'; base-uri 'none'; form-action 'none'";
const SCRIPTS = ["search.js", "copy.js", "navigation.js"];
const OUTLINE =
  '<nav id="outline" aria-label="On this page"><details><summary>On this page</summary><div></div></details></nav>';

const escaped = (text) => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");
const label = (text) => escaped(text[0].toUpperCase() + text.slice(1));

/** Returns the sidebar, in which only the group of this page is unfolded. */
function sidebar(source) {
  const own = addressOf(source).replace(/^decisions\/.*/, "decisions/index.html");
  const item = ({ name, address }) =>
    `<li><a href="${urlFrom(source, address)}"${address === own ? ' aria-current="page"' : ""}>${label(name)}</a></li>`;
  return NAVIGATION.map(({ title, pages }) => {
    const open = pages.some(({ address }) => address === own) ? " open" : "";
    return `<details${open}><summary>${label(title)}</summary><ul>${pages.map(item).join("")}</ul></details>`;
  }).join("\n");
}

/** Returns the links to the previous and the next page of the sidebar. */
function neighbours(source) {
  const pages = NAVIGATION.flatMap((group) => group.pages);
  const at = pages.findIndex(({ address }) => address === addressOf(source));
  if (at < 0) return "";
  const link = (page, rel, text) =>
    page === undefined
      ? ""
      : `<a rel="${rel}" href="${urlFrom(source, page.address)}"><small>${text}</small> ${label(page.name)}</a>`;
  const links = link(pages[at - 1], "prev", "Previous page") + link(pages[at + 1], "next", "Next page");
  return `<nav class="neighbours" aria-label="Previous and next page">${links}</nav>`;
}

/** Shows the first three sections of the front page as cards. */
function withCards(content) {
  const [start, ...sections] = content.split(/(?=<h2)/);
  const cards = sections.splice(0, 3).map((section) => `<section>${section}</section>`);
  return `${start}<div class="cards">${cards.join("")}</div>${sections.join("")}`;
}

/** Returns the whole page of a document, given its HTML. */
export function layout(source, content) {
  const url = (address) => urlFrom(source, address);
  const title = /^# (.*)/m.exec(read(source))[1].replaceAll("`", "");
  const isFront = addressOf(source) === "index.html";
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${source === "README.md" ? "Overview" : escaped(title)} · Holdfast</title>
<link rel="icon" href="${url("icon.svg")}" type="image/svg+xml">
<link rel="stylesheet" href="${url("docs.css")}">
<script defer src="${url("libraries/tocbot.js")}"></script>
${SCRIPTS.map((name) => `<script type="module" src="${url(name)}"></script>`).join("\n")}
</head>
<body>
<header class="top">
<a class="skip" href="#content">Skip to the content</a>
<a class="brand" href="${url("index.html")}"><span class="brand-mark" aria-hidden="true"><i></i><i></i><i></i></span>Holdfast</a>
<nav aria-label="Site">
<button class="nav-link" popovertarget="contents">Contents</button>
<a class="nav-link" href="${url("..") || "."}/">Course</a>
${REPOSITORY === null ? "" : `<a class="nav-link" href="${REPOSITORY}">Source</a>`}
</nav>
<search hidden>
<input type="search" aria-label="Search the docs" placeholder="Search (Ctrl K)" autocomplete="off">
<div class="results" hidden><p role="status"></p><ol></ol></div>
</search>
</header>
<div class="columns">
<nav id="contents" aria-label="Contents" popover>
${sidebar(source)}
</nav>
${isFront || !content.includes("<h2") ? "" : OUTLINE}
<main id="content" tabindex="-1">
${(isFront ? withCards(content) : content).replaceAll("<th></th>", "<td></td>").replaceAll("<pre>", '<pre tabindex="0">')}
${neighbours(source)}
</main>
</div>
</body>
</html>
`;
}
