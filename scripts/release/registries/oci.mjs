// @ts-check
// The image and the chart. Both use the login in the file that REGISTRY_AUTH_FILE names.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { NAMES } from "../names.mjs";
import { VERSION } from "../payload.mjs";
import { requireFile, run } from "./registry.mjs";

/** A registry on this machine has no certificate. */
const LOOPBACK = /^(oci:\/\/)?(localhost|127\.0\.0\.1):\d+\//;

/** @type {import("./registry.mjs").Registry} */
export function image(directory, address, scratch) {
  if (address !== NAMES.image)
    throw new Error(`The image would go to ${address}, but the chart and the guides name ${NAMES.image}.`);
  const archives = readdirSync(directory).filter((name) => /^holdfast-image-\w+\.tar$/.test(name));
  if (archives.length === 0) throw new Error(`${directory} has no holdfast-image-*.tar. Build that form first.`);
  const storage = ["--storage-driver=vfs", `--root=${scratch}/images`];
  run("podman", ...storage, "manifest", "create", "all");
  for (const name of archives)
    run("podman", ...storage, "manifest", "add", "all", `docker-archive:${requireFile(join(directory, name), 10_000)}`);
  // Only Docker's format has a health check.
  const options = ["--all", "--format=v2s2", `--tls-verify=${!LOOPBACK.test(address)}`];
  return () => void run("podman", ...storage, "manifest", "push", ...options, "all", `docker://${address}:${VERSION}`);
}

/** @type {import("./registry.mjs").Registry} */
export function chart(directory, address) {
  if (!address.startsWith("oci://")) throw new Error(`The chart's address is ${address}, but must begin with oci://.`);
  if (`${address}/holdfast` === `oci://${NAMES.image}`)
    throw new Error(
      `At ${address}, the chart would take the image's name and tag. Use a folder such as ${address}/charts.`,
    );
  // Helm stores the chart of each revision in a Secret, which may have 1 MiB.
  const archive = requireFile(join(directory, `holdfast-chart-${VERSION}.tgz`), 0.5);
  run("helm", "lint", "--strict", archive);
  const login = process.env.REGISTRY_AUTH_FILE ? [`--registry-config=${process.env.REGISTRY_AUTH_FILE}`] : [];
  return () => void run("helm", "push", archive, address, ...login, `--plain-http=${LOOPBACK.test(address)}`);
}
