/** Name of the person who has signed in; undefined if everybody shares the console's login. */
export const SIGNED_IN_USER = document.documentElement.dataset.user;

let isLeaving = false;

/** Ignores the requests that fail once the session has ended, so that they do not interrupt the way to the issuer. */
export async function leaveFor(address: Promise<string>): Promise<void> {
  isLeaving = true;
  try {
    location.assign(await address);
  } catch (error) {
    isLeaving = false;
    throw error;
  }
}

/** The server leads to the sign-in, and back to this page. */
export function signInAgain(): void {
  if (!isLeaving) location.reload();
  isLeaving = true;
}

/** Completes a command that grants a right, if the person's principal is known and needs no quotes in a shell. */
export function withOwnPrincipal(text: string): string {
  const { principal = "" } = document.documentElement.dataset;
  return /^[\w:.@-]+$/.test(principal) ? text.replace("--principal User:NAME", `--principal ${principal}`) : text;
}

/** Words that keep an empty list from claiming that nothing exists. */
export const THAT_YOU_MAY_SEE = SIGNED_IN_USER === undefined ? "" : " that you may describe";
