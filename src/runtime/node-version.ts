/** Returns why this version of Node cannot run Holdfast, with the remedy, or null if it can. */
export function nodeProblem(version = process.versions.node): string | null {
  const [major, minor] = version.split(".").map(Number);
  if (major > 20 || (major === 20 && minor >= 19)) return null;
  return `Holdfast requires Node 20.19 or newer; this is ${version}. Install a newer Node and start again.`;
}
