import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { extname, join, normalize } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import type { Context, Hono } from "hono";
import { html } from "hono/html";
import { DISTRIBUTION } from "../../runtime/distribution.ts";
import { contentSecurityPolicy } from "./guard.ts";

declare module "hono" {
  interface ContextVariableMap {
    /** The person who has signed in. */
    person?: { readonly name: string; readonly principal?: string };
  }
}

const WEB = fileURLToPath(new URL("web/", DISTRIBUTION));
const TAB = fileURLToPath(new URL("tab/", DISTRIBUTION));
const TYPES: Record<string, string> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".svg": "image/svg+xml",
  ".woff2": "font/woff2",
};

/** Page that is served at `/tab/` if the simulated brokers have not been built. */
const NO_SIMULATED_BROKERS = `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <meta name="color-scheme" content="dark light">
    <title>Not built · Holdfast</title>
  </head>
  <body>
    <h1>The simulated brokers are not built.</h1>
    <p>This page needs them. Stop the cluster and run <code>npm start</code>, which builds them first.</p>
    <p><a href="/learn">Other ways to learn</a></p>
  </body>
</html>
`;

/**
 * Adds the console's pages. `/tab/` serves the same pages with simulated brokers that run in the
 * page and need no server; `tab` is the folder that contains the code for those brokers.
 */
export function addPages(app: Hono, tab = TAB): void {
  app.get("/tab", (context) => context.redirect("/tab/"));
  app.get("/tab/*", async (context) => {
    const path = context.req.path.slice("/tab/".length);
    if (path !== "") return sendFile(context, tab, path);
    const page = existsSync(join(tab, "releases")) ? await read(join(WEB, "tab.html")) : null;
    if (page === null) return context.html(NO_SIMULATED_BROKERS, 503);
    context.header("Content-Security-Policy", contentSecurityPolicy(page.toString("utf8")));
    return context.html(page.toString("utf8"));
  });
  app.get("/assets/*", async (context) => {
    const response = await sendFile(context, WEB, context.req.path);
    if (response.ok) response.headers.set("Cache-Control", "public, max-age=31536000, immutable");
    return response;
  });
  app.get("*", (context) => {
    const person = context.get("person");
    return sendPage(context, (page) =>
      person === undefined
        ? page
        : page.replace("<html", () =>
            String(html`<html data-user="${person.name}" data-principal="${person.principal}"`),
          ),
    );
  });
}

/** Sends a page that has the console's styles but none of its scripts, with `content` in a card. */
export function sendStaticPage(
  context: Context,
  title: string,
  content: ReturnType<typeof html>,
  policyOf = contentSecurityPolicy,
): Promise<Response> {
  const main = html`<main class="sign-in"><section class="card">
    <p class="brand"><span class="brand-mark" aria-hidden="true"><i></i><i></i><i></i></span>Holdfast</p>
    ${content}
  </section></main>`;
  const edit = (shell: string): string =>
    shell
      .replace(/<script.*?<\/script>|<link rel="modulepreload".*?>/gs, "")
      .replace(/<title>.*?<\/title>/, `<title>${title} · Holdfast</title>`)
      .replace(/<header.*<\/main>/s, () => String(main));
  return sendPage(context, edit, policyOf);
}

/** Sends the page for the request's path, as `edit` changes it. */
async function sendPage(
  context: Context,
  edit: (page: string) => string,
  policyOf = contentSecurityPolicy,
): Promise<Response> {
  const page = await loadPage(context.req.path, context.req.header("cookie") ?? "");
  if (page === null) return context.text("The console's pages have not been built. Run `npm run build`.\n", 503);
  context.header("Content-Security-Policy", policyOf(page));
  return context.html(edit(page));
}

/**
 * Sends a file from the folder. Scripts and styles are stored compressed (scripts/compress.mjs).
 */
async function sendFile(context: Context, folder: string, path: string): Promise<Response> {
  const file = join(folder, normalize(path));
  // Reject an encoded path, because no file name contains a `%`.
  const isBelow = file.startsWith(folder) && !file.includes("%");
  const plain = isBelow ? await read(file) : null;
  const compressed = isBelow && plain === null ? await read(`${file}.gz`) : null;
  const bytes = plain ?? compressed;
  if (bytes === null) return context.text("File not found.\n", 404);
  context.header("Content-Type", TYPES[extname(file)] ?? "application/octet-stream");
  if (compressed === null) return context.body(new Uint8Array(bytes));
  context.header("Vary", "Accept-Encoding");
  if (!/\bgzip\b/.test(context.req.header("accept-encoding") ?? ""))
    return context.body(new Uint8Array(gunzipSync(bytes)));
  context.header("Content-Encoding", "gzip");
  return context.body(new Uint8Array(bytes));
}

/**
 * Returns the HTML page for a path, in the theme from the user's cookie. Paths without a page of
 * their own get the first page, whose router shows the right content. Returns null if nothing is
 * built.
 */
async function loadPage(path: string, cookie: string): Promise<string | null> {
  const [, name = ""] = /^\/([a-z]+)$/.exec(path) ?? [];
  const file = (await read(join(WEB, `${name}.html`))) ?? (await read(join(WEB, "index.html")));
  const theme = /(?:^|;\s*)holdfast_theme=(dark|light)(?:;|$)/.exec(cookie)?.[1];
  const page = file?.toString("utf8") ?? null;
  return theme === undefined || page === null ? page : page.replace("<html", `<html data-theme="${theme}"`);
}

async function read(path: string): Promise<Buffer | null> {
  try {
    return await readFile(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "EISDIR" || code === "ENOTDIR") return null;
    throw error;
  }
}
