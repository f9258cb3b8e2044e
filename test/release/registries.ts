// A registry of each kind on loopback. All but Maven Central's portal are the real programs.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { promisify } from "node:util";
import { Logged } from "../image/podman.ts";
import { until } from "../support/cluster.ts";
import { freePorts } from "../support/node-group.ts";
import { repositoryRoot } from "../support/repository.ts";
import { CACHE, createOnce, npmPackage, pythonPackages } from "../support/tools.ts";

export const TOKEN = "rehearsal";
const execute = promisify(execFile);
/** The package is only unpacked, because installing it would start it on all addresses. */
const UNPACK = "apt-get download -qq docker-registry && dpkg-deb --extract ./*.deb .";

export class Registries {
  npm = "";
  pypi = "";
  portal = "";
  /** HOST:PORT of the registry for images and charts. */
  oci = "";
  /** The folder with twine. */
  python = "";
  /** The command of the OCI registry, which can also serve its folder in another network namespace. */
  ociCommand: string[] = [];
  readonly maven: string;
  readonly git: string;
  private readonly folder: string;
  private readonly programs: Logged[] = [];
  private server: Server | null = null;

  constructor(folder: string) {
    this.folder = folder;
    this.maven = join(folder, "maven");
    this.git = join(folder, "holdfast.git");
  }

  async start(): Promise<void> {
    for (const name of ["maven", "wheels"]) mkdirSync(join(this.folder, name), { recursive: true });
    await execute("git", ["init", "--quiet", "--bare", this.git]);
    const { brokers, controllers } = await freePorts(2);
    const [npm, pypi, portal, oci] = [...brokers, ...controllers].map((port) => `127.0.0.1:${port}`);
    Object.assign(this, { npm: `http://${npm}/`, pypi: `http://${pypi}/`, portal: `http://${portal}/upload`, oci });
    await this.startNpm(npm);
    await this.startPypi(brokers[1]);
    await this.startPortal(controllers[0]);
    await this.startOci();
  }

  async stop(): Promise<void> {
    this.server?.close();
    for (const { child } of this.programs) child.kill("SIGKILL");
    await Promise.all(this.programs.map(({ ended }) => ended));
  }

  private async startNpm(listen: string): Promise<void> {
    const packages = { "**": { access: "$all", publish: "$all" } };
    const config = {
      storage: join(this.folder, "npm"),
      listen,
      packages,
      max_body_size: "50mb",
      web: { enable: false },
    };
    const program = join(await npmPackage("verdaccio@6.10.4"), "node_modules/verdaccio/bin/verdaccio");
    await this.serve([process.execPath, program, "--config", this.save("verdaccio.yaml", config)], `${this.npm}-/ping`);
  }

  /** It redirects to the public index only for packages that it does not have. */
  private async startPypi(port: number): Promise<void> {
    this.python = await pythonPackages(join(repositoryRoot(), "test", "release", "requirements.txt"));
    const options = ["--host=127.0.0.1", `--port=${port}`, "--authenticate=.", "--passwords=.", "--server=wsgiref"];
    await this.serve(["python3", "-m", "pypiserver", "run", ...options, join(this.folder, "wheels")], this.pypi);
  }

  /** Unpacks an uploaded bundle into `maven`. */
  private async startPortal(port: number): Promise<void> {
    this.server = createServer(async (request, response) => {
      const body = await buffer(request);
      if (request.headers.authorization !== `Bearer ${TOKEN}`) return void response.writeHead(401).end();
      const headers = { "Content-Type": String(request.headers["content-type"]) };
      const bundle = (await new Response(body, { headers }).formData()).get("bundle") as Blob;
      writeFileSync(join(this.folder, "bundle.zip"), Buffer.from(await bundle.arrayBuffer()));
      await execute("jar", ["--extract", "--file", join(this.folder, "bundle.zip")], { cwd: this.maven });
      response.writeHead(201).end();
    });
    await once(this.server.listen(port, "127.0.0.1"), "listening");
  }

  private async startOci(): Promise<void> {
    const debian = await createOnce(join(CACHE, "docker-registry"), async (cwd) => {
      await execute("sh", ["-ec", UNPACK], { cwd });
    });
    const storage = { filesystem: { rootdirectory: join(this.folder, "oci") } };
    const config = this.save("registry.yaml", { version: "0.1", storage, http: { addr: this.oci } });
    this.ociCommand = [join(debian, "usr", "bin", "docker-registry"), "serve", config];
    await this.serve(this.ociCommand, `http://${this.oci}/v2/`);
  }

  private save(name: string, config: object): string {
    writeFileSync(join(this.folder, name), JSON.stringify(config));
    return join(this.folder, name);
  }

  private async serve(command: readonly string[], url: string): Promise<void> {
    const program = new Logged(command, { ...process.env, PYTHONPATH: this.python });
    this.programs.push(program);
    await until(`${url} responds`, 120_000, async () => (await fetch(url).catch(() => assert.fail(program.log))).ok);
  }
}

/** Starts a mock that gives a workflow its identity, and exchanges that for a token of npm. `logins` has those of uploads. */
export async function trustingRegistry(): Promise<{ server: Server; url: string; logins: unknown[] }> {
  // For a public repository, npm would also send the package's provenance to Sigstore.
  const identity = `e30.${Buffer.from('{"repository_visibility":"private"}').toString("base64url")}.unsigned`;
  const logins: unknown[] = [];
  const server = createServer(async (request, response) => {
    await buffer(request);
    const { method, url, headers } = request;
    if (method === "PUT") logins.push(headers.authorization);
    if (url?.startsWith("/identity")) response.end(JSON.stringify({ value: identity }));
    else if (headers.authorization === `Bearer ${identity}`) response.end('{"token":"short-lived"}');
    else response.writeHead(method === "PUT" ? 200 : 404).end("{}");
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, logins };
}
