/** The address of an HTTP service, separated from its credentials. */
export interface ServiceAddress {
  /** Address without credentials, query or trailing slash. */
  readonly shownUrl: string;
  /** Value of the Authorization header; null if the address has no credentials. */
  readonly authorization: string | null;
}

/**
 * Options that let curl log in with a password. They contain no secret, because pages show them.
 */
export const CURL_PASSWORD_LOGIN = ["--user", "USER"] as const;

/** Separates an address from the user name and password that it may include. */
export function serviceAddress({ origin, pathname, username, password }: URL): ServiceAddress {
  return {
    shownUrl: `${origin}${pathname}`.replace(/\/$/, ""),
    authorization: username === "" ? null : basicAuthorization(`${decodePercent(username)}:${decodePercent(password)}`),
  };
}

/** Returns the value of the Authorization header for `userInfo`, which is NAME:PASSWORD. */
export function basicAuthorization(userInfo: string): string {
  return `Basic ${Buffer.from(userInfo).toString("base64")}`;
}

/**
 * Decodes percent escapes. Returns the text unchanged if it is invalid, because a password may
 * contain a "%" that does not start an escape.
 */
function decodePercent(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
