// Runs before each install, upgrade and rollback. Refuses unsafe changes, and only then changes what Helm cannot.
// A template could not do that, because `helm template` cannot see the cluster.
import { completeSecrets } from "./generated-secrets.mjs";
import { checkReferences } from "./references.mjs";
import { release } from "./release.mjs";
import { checkRevoked, removedUsers, revokePlain, revokeScram } from "./removed-users.mjs";
import { checkAvailability, checkIdentity, checkRemoval, findStatefulSet } from "./rollout.mjs";
import { checkConfigAndSeed } from "./values.mjs";
import { checkVolumes, enlargeVolumes } from "./volumes.mjs";

/** @type {(name: string, check: () => Promise<string[]>) => Promise<string[]>} */
async function unlessSkipped(name, check) {
  const refusals = release.skipChecks.includes(name) ? [] : await check();
  const advice = `To go on anyway, add --set 'skipChecks={${name}}' to this upgrade, or --no-hooks to a rollback.`;
  return refusals.length === 0 ? [] : [...refusals, advice];
}

try {
  const running = await findStatefulSet();
  const refusals = [
    ...checkConfigAndSeed(),
    ...(await unlessSkipped("references", checkReferences)),
    ...(await checkRevoked()),
    ...(await checkVolumes(running)),
    ...(running === null ? [] : checkIdentity(running)),
    ...(await unlessSkipped("availability", checkAvailability)),
  ];
  // This check needs the brokers, whose absence would hide the other reasons.
  if (refusals.length === 0 && running !== null) refusals.push(...checkRemoval(running));
  if (refusals.length > 0) throw new Error([...refusals, "Nothing was changed."].join("\n"));
  const removed = removedUsers(running);
  const failures = await unlessSkipped("revocation", async () => revokeScram(removed));
  if (failures.length > 0) throw new Error(failures.join("\n"));
  await revokePlain(removed);
  await completeSecrets();
  await enlargeVolumes(running);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
