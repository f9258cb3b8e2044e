/**
 * Returns a message that explains why this Node version cannot run Holdfast and how to fix that, or
 * null if the version is supported.
 */
export function nodeVersionProblem(version = process.versions.node): string | null {
  const [major, minor] = version.split(".").map(Number);
  if (major > 20 || (major === 20 && minor >= 19)) return null;
  return `Holdfast requires Node.js 20.19 or newer; this is ${version}. Upgrade Node.js and try again.`;
}
