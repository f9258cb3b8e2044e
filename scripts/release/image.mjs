// Builds the OCI image for this machine's architecture, without a container engine: docs/guide/containers.md.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { collect, digest } from "../build.mjs";
import { buildForm } from "./form.mjs";
import { WRITABLE, writeOverlay } from "./image-overlay.mjs";
import { requireSystem, writeSystem } from "./image-system.mjs";
import { NAMES } from "./names.mjs";
import { DESCRIPTION, VERSION, writePayload } from "./payload.mjs";

/** With the host "localhost", an engine never pulls somebody else's image of this name. */
const NAME = `${NAMES.image}:${VERSION}`;
const PLATFORM = { os: "linux", architecture: process.arch === "x64" ? "amd64" : process.arch };
/** The archive is an OCI layout, but Podman reads a health check only from an image with Docker's types. */
const MEDIA_TYPES = {
  layer: "application/vnd.docker.image.rootfs.diff.tar.gzip",
  config: "application/vnd.docker.container.image.v1+json",
  manifest: "application/vnd.docker.distribution.manifest.v2+json",
  index: "application/vnd.oci.image.index.v1+json",
};
const SECOND_NS = 1_000_000_000;
const READ_ONLY = ["--owner=0", "--mode=a+rX,go-w"];

/** There is no entry point, because Testcontainers replaces only the command. */
const CONFIG = {
  User: "1000:1000",
  Cmd: ["/etc/kafka/docker/run"],
  WorkingDir: "/var/lib/holdfast",
  Env: [
    "PATH=/usr/sbin:/usr/bin",
    "KAFKA_BROKERS=localhost:9092",
    "HOLDFAST_READY_FILE=/dev/shm/holdfast-ready",
    // Commands need a writable directory, even on a read-only root.
    "XDG_RUNTIME_DIR=/dev/shm",
  ],
  Healthcheck: {
    Test: ["CMD-SHELL", 'test -e "$HOLDFAST_READY_FILE"'],
    Interval: 2 * SECOND_NS,
    StartPeriod: 120 * SECOND_NS,
  },
  ExposedPorts: { "9092/tcp": {} },
  Volumes: { "/var/lib/kafka/data": {} },
  Labels: {
    "org.opencontainers.image.title": "Holdfast",
    "org.opencontainers.image.description": DESCRIPTION,
    "org.opencontainers.image.version": VERSION,
    ...(NAMES.repository === null ? {} : { "org.opencontainers.image.source": NAMES.repository }),
  },
};

await buildForm(async (directory, scratch) => {
  requireSystem();
  const [system, product, layout] = ["system", "product", "layout"].map((name) => join(scratch, name));
  await writePayload(join(product, "opt", "holdfast"), { native: true });
  appendTo(`${product}.tar`, product, [...READ_ONLY, "opt"]);

  writeSystem(system, collect(product, /-gnu\.node$/));
  writeOverlay(system);
  for (const path of ["dev", "mnt", "proc"]) mkdirSync(join(system, path));
  const excluded = [...WRITABLE, "tmp"].map((path) => `--exclude=${path}`);
  appendTo(`${system}.tar`, system, [...READ_ONLY, "--anchored", ...excluded, ...readdirSync(system).sort()]);
  appendTo(`${system}.tar`, system, ["--owner=0", "--mode=1777", "--no-recursion", "tmp"]);
  appendTo(`${system}.tar`, system, ["--owner=1000", "--mode=775", ...WRITABLE]);

  writeLayout(layout, [readFileSync(`${system}.tar`), readFileSync(`${product}.tar`)]);
  appendTo(`${layout}.tar`, layout, [...READ_ONLY, ...readdirSync(layout).sort()]);
  const output = join(directory, `holdfast-image-${PLATFORM.architecture}.tar`);
  cpSync(`${layout}.tar`, output);
  return output;
});

/** Adds files of `folder` to a tar archive. The same files always give the same bytes. */
function appendTo(archive, folder, args) {
  const reproducible = ["--format=gnu", "--sort=name", "--mtime=@0", "--numeric-owner", "--group=0"];
  execFileSync("tar", ["--append", "--file", archive, ...reproducible, ...args], { cwd: folder });
}

function writeLayout(folder, archives) {
  mkdirSync(join(folder, "blobs", "sha256"), { recursive: true });
  const digestOf = (bytes) => `sha256:${digest([bytes])}`;
  const pathOf = (descriptor) => `blobs/${descriptor.digest.replace(":", "/")}`;
  const addBlob = (type, bytes) => {
    const descriptor = { mediaType: MEDIA_TYPES[type], digest: digestOf(bytes), size: Buffer.byteLength(bytes) };
    writeFileSync(join(folder, pathOf(descriptor)), bytes);
    return descriptor;
  };
  const document = (type, fields) => JSON.stringify({ schemaVersion: 2, mediaType: MEDIA_TYPES[type], ...fields });

  const layers = archives.map((archive) => addBlob("layer", gzipSync(archive)));
  const rootfs = { type: "layers", diff_ids: archives.map(digestOf) };
  const created = new Date(Number(process.env.SOURCE_DATE_EPOCH ?? 0) * 1000);
  const history = ["system", "product"].map((comment) => ({ created, comment }));
  const config = addBlob("config", JSON.stringify({ ...PLATFORM, created, config: CONFIG, rootfs, history }));
  const manifest = addBlob("manifest", document("manifest", { config, layers }));
  const annotations = { "io.containerd.image.name": NAME, "org.opencontainers.image.ref.name": VERSION };
  const manifests = [{ ...manifest, platform: PLATFORM, annotations }];
  writeFileSync(join(folder, "index.json"), document("index", { manifests }));
  writeFileSync(join(folder, "oci-layout"), JSON.stringify({ imageLayoutVersion: "1.0.0" }));
  // Without containerd's image store, `docker load` reads only this file.
  const legacy = [{ Config: pathOf(config), RepoTags: [NAME], Layers: layers.map(pathOf) }];
  writeFileSync(join(folder, "manifest.json"), JSON.stringify(legacy));
}
