// File locations for this page and its brokers. On a static site, the brokers are in
// releases/RELEASE/, and the page's scripts are in its assets/ subfolder. A cluster's console
// serves its own scripts instead, so in that case the page itself specifies the release.

const { release } = document.documentElement.dataset;
const script = import.meta.url;
const aboveScripts = new URL("../", script);

export const SITE = release === undefined ? new URL("../../", aboveScripts) : new URL("./", document.baseURI);
export const RELEASE = release ?? decodeURIComponent(aboveScripts.pathname.split("/").at(-2) ?? "");
/** URL of the folder that contains this release's files. */
export const RELEASE_FOLDER = releaseFolderUrl(RELEASE);

export function releaseFolderUrl(release: string): URL {
  return new URL(`releases/${encodeURIComponent(release)}/`, SITE);
}
