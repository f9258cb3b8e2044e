import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { defineConfig, type Plugin } from "vite";

/** Navigation bar of the first page. It contains only a link to the console. */
const FIRST_NAV = '<nav aria-label="Pages"><a class="nav-link" href="/overview">Console</a></nav>';
const PAGES = ["overview", "topics", "groups", "brokers", "events", "glossary"];

/**
 * Writes an HTML file for each page, with the page's title and links that preload its code. The
 * critical styles are inlined, so that the first paint needs no other file (the server's content
 * security policy contains their hash). The other styles load after the content.
 */
function pageFiles(): Plugin {
  return {
    name: "shells",
    enforce: "post",
    generateBundle: {
      order: "post",
      handler(_options, bundle) {
        const found = findPage(bundle, "index.html");
        const shell = withStyle(String(found.source), shellStyle());
        found.source = pageHtml(shell, "/", "Breakdown", "")
          .replace('class="top"', 'class="top is-first"')
          .replace(/<nav aria-label="Pages">.*?<\/nav>/s, FIRST_NAV);
        const chunkOf = (file: string) => {
          const chunk = Object.values(bundle).find(
            (each) => each.type === "chunk" && each.facadeModuleId?.endsWith(file),
          );
          if (chunk?.type !== "chunk") throw new Error(`${file} has no code of its own`);
          return chunk;
        };
        const sharedChunk = chunkOf("/operations.tsx");
        for (const page of PAGES) {
          const chunk = chunkOf(`/pages/${page}.tsx`);
          const code = [...new Set([chunk, sharedChunk].flatMap((each) => [each.fileName, ...each.imports]))].filter(
            (file) => !shell.includes(file),
          );
          const preloads = code.map((file) => `\n    <link rel="modulepreload" crossorigin href="/${file}">`).join("");
          const title = `${page.charAt(0).toUpperCase()}${page.slice(1)}`;
          this.emitFile({
            type: "asset",
            fileName: `${page}.html`,
            source: pageHtml(shell, `/${page}`, title, preloads),
          });
        }
      },
    },
  };
}

function shellStyle(): string {
  return readFileSync(fileURLToPath(new URL("styles/shell.css", import.meta.url)), "utf8")
    .replace(/\/\*.*?\*\//gs, "")
    .replace(/\s+/g, " ")
    .trim();
}

/**
 * Writes the critical styles into the page, and moves the links to the remaining style sheets to
 * the end of the page.
 */
function withStyle(html: string, css: string): string {
  const links: string[] = [];
  return html
    .replace(/\s*<!--.*?-->/gs, "")
    .replace(/\s*<link rel="stylesheet"[^>]*>/g, (link) => {
      links.push(link);
      return "";
    })
    .replace("</title>", () => `</title>\n    <style>${css}</style>`)
    .replace(/\s*<\/body>/, () => `${links.join("")}\n  </body>`);
}

const NO_SCRIPT = "<noscript> They need JavaScript, which is switched off here.</noscript>";

/** The console page whose brokers run in the browser. The server serves it at `/tab/`. */
const TAB_PAGE = "tab.html";

/**
 * Changes the console's page so that its brokers run in a worker and its routes are in the URL
 * fragment.
 */
function withOwnBrokers(html: string): string {
  return html
    .replace("./main.tsx", "../../learn/web/tab/main.tsx")
    .replace("\n  </head>", '\n    <link rel="stylesheet" href="../../learn/web/styles/tab.css" />$&')
    .replace('class="top"', 'class="top is-first"')
    .replace(/<nav aria-label="Pages">.*?<\/nav>/s, FIRST_NAV)
    .replace(/href="\/(\w*)"/g, 'href="#/$1"')
    .replace("Opening the console …", `Starting three brokers in this page …${NO_SCRIPT}`);
}

/**
 * Writes the single page of a static site. The content security policy is embedded in the page,
 * because static hosts send none.
 */
function sitePage(): Plugin {
  return {
    name: "site-page",
    enforce: "post",
    transformIndexHtml: { order: "pre", handler: withOwnBrokers },
    generateBundle: {
      order: "post",
      handler(_options, bundle) {
        const css = shellStyle();
        const digest = createHash("sha256").update(css).digest("base64");
        const policy = [
          "default-src 'none'",
          "script-src 'self'",
          "worker-src 'self'",
          `style-src 'self' 'sha256-${digest}'`,
          "img-src 'self' data:",
          "font-src 'self'",
          "connect-src 'self'",
          "base-uri 'none'",
          "form-action 'none'",
        ].join("; ");
        const page = findPage(bundle, "index.html");
        page.source = withBreakdownTitle(withStyle(String(page.source), css)).replace(
          /(<meta charset="[^>]*>)/,
          `$1\n    <meta http-equiv="Content-Security-Policy" content="${policy}" />`,
        );
      },
    },
  };
}

/**
 * Adds the page with simulated brokers to the console's build. That page shares the console's
 * scripts and styles.
 */
function tabPage(): Plugin {
  const source = fileURLToPath(new URL("index.html", import.meta.url));
  const { version } = JSON.parse(
    readFileSync(fileURLToPath(new URL("../../../package.json", import.meta.url)), "utf8"),
  );
  return {
    name: "tab-page",
    enforce: "pre",
    resolveId: (id) => (id.endsWith(TAB_PAGE) ? fileURLToPath(new URL(TAB_PAGE, import.meta.url)) : null),
    load: (id) =>
      id.endsWith(TAB_PAGE)
        ? withOwnBrokers(readFileSync(source, "utf8")).replace(
            "<html",
            `<html data-cluster="../" data-release="${version}"`,
          )
        : null,
    generateBundle: {
      order: "post",
      handler(_options, bundle) {
        const page = findPage(bundle, TAB_PAGE);
        page.source = withBreakdownTitle(withStyle(String(page.source), shellStyle()));
      },
    },
  };
}

function findPage(bundle: Parameters<Extract<Plugin["generateBundle"], (...args: never) => unknown>>[1], name: string) {
  const page = bundle[name];
  if (page?.type !== "asset") throw new Error(`The build did not produce ${name}.`);
  return page;
}

function withBreakdownTitle(html: string): string {
  return html.replace("<title>Holdfast", "<title>Breakdown · Holdfast");
}

function pageHtml(shell: string, path: string, title: string, preloads: string): string {
  return shell
    .replace("<title>Holdfast", `<title>${title} · Holdfast`)
    .replace(`class="nav-link" href="${path}"`, `class="nav-link active" aria-current="page" href="${path}"`)
    .replace(/\s*<\/head>/, `${preloads}\n  </head>`);
}

/**
 * Builds the console. With `--mode site` and `--outDir`, builds a static site instead, which can be
 * served from any host and path.
 */
export default defineConfig(({ mode }) => ({
  root: fileURLToPath(new URL(".", import.meta.url)),
  base: mode === "site" ? "./" : "/",
  plugins: mode === "site" ? [sitePage()] : [tabPage(), pageFiles()],
  worker: { format: "es" },
  build: {
    // The first page needs React, the router and the whole story, so splitting its file would not speed it up.
    chunkSizeWarningLimit: 550,
    outDir: fileURLToPath(new URL("../../../dist/web", import.meta.url)),
    emptyOutDir: true,
    target: "es2022",
    license: { fileName: "licenses.md" },
    // The content security policy allows no inline script and no data: URL for code.
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    reportCompressedSize: false,
    rolldownOptions: {
      input: (mode === "site" ? ["index.html"] : ["index.html", TAB_PAGE]).map((page) =>
        fileURLToPath(new URL(page, import.meta.url)),
      ),
      // Put the startup code of both pages into one file instead of fifteen small ones.
      output:
        mode === "site" ? {} : { codeSplitting: { groups: [{ name: "app", tags: ["$initial"], minShareCount: 2 }] } },
      // The bundler's warnings about slow steps would confuse users who run a fresh clone on a busy
      // machine.
      checks: { bundlerTimings: false },
      // Ignore warnings about module directives. Libraries use these directives for server-side
      // rendering, which the console does not do.
      onwarn: (warning, warn) => {
        if (warning.code !== "MODULE_LEVEL_DIRECTIVE") warn(warning);
      },
    },
  },
}));
