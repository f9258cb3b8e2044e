// A browser sends a host's cookies to all of its ports. So the cookie only opens the pages, and their requests for data
// also need a key, which the browser keeps in the storage of this port alone.

export const PAGE_KEY_HEADER = "Holdfast-Page-Key";
/** Replaces the header for event streams and downloads, which cannot have one. */
export const PAGE_KEY_PARAMETER = "pageKey";
/** Precedes the key in the address to which a sign-in leads. */
export const PAGE_KEY_FRAGMENT = "#key=";
/** Separates the keys of several sign-ins, because each cluster has its own. */
export const PAGE_KEY_SEPARATOR = ".";
