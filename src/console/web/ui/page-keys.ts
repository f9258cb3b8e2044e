import { PAGE_KEY_FRAGMENT, PAGE_KEY_HEADER, PAGE_KEY_PARAMETER, PAGE_KEY_SEPARATOR } from "../../page-key";
import { CLUSTER_PATH } from "./chosen-cluster";
import { loadPreference, savePreference } from "./keep";

const STORED = "page-keys";
const MAX_KEYS = 20;

/** Serves this page if the browser has no storage. */
let ownKey = "";

/** Stores the key that a sign-in has put into the address. Call this before anything else reads the address. */
export function takePageKey(): void {
  if (!location.hash.startsWith(PAGE_KEY_FRAGMENT)) return;
  ownKey = /^[\w-]{0,43}/.exec(location.hash.slice(PAGE_KEY_FRAGMENT.length))?.[0] ?? "";
  const all = new Set([ownKey, ...pageKeys().split(PAGE_KEY_SEPARATOR)]);
  savePreference(STORED, [...all].slice(0, MAX_KEYS).join(PAGE_KEY_SEPARATOR));
  history.replaceState(null, "", location.pathname + location.search);
}

/** Reads the storage each time, because another tab may have signed in since. */
function pageKeys(): string {
  return loadPreference(STORED) ?? ownKey;
}

export function keyHeader(): Record<string, string> {
  return pageKeys() === "" ? {} : { [PAGE_KEY_HEADER]: pageKeys() };
}

/** Returns the address of a route of the chosen cluster, for a request that cannot have headers. */
export function addressWithKey(path: string): string {
  const query = pageKeys() === "" ? "" : `${path.includes("?") ? "&" : "?"}${PAGE_KEY_PARAMETER}=${pageKeys()}`;
  return CLUSTER_PATH + path + query;
}
