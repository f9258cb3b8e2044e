// Releases what is committed under other names, to registries on loopback, and then uses each form without the clone.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, before, describe, test } from "node:test";
import { promisify } from "node:util";
import { read, root } from "../house/source.ts";
import { Podman, unlessPodman } from "../image/podman.ts";
import { KubernetesNode } from "../kubernetes/node.ts";
import { TIMEOUT } from "../kubernetes/release.ts";
import { withRegistryAccess } from "../support/registry-access.ts";
import { CACHE, npmPackage } from "../support/tools.ts";
import { Registries, TOKEN, trustingRegistry } from "./registries.ts";

const { version } = JSON.parse(read("package.json"));
/** Go asks any other host where its repositories are. Git is told to use a folder instead of this one. */
const REPOSITORY = "https://github.com/holdfast-rehearsal/holdfast";
const NAMES = { npm: "@holdfast-rehearsal/holdfast", pypi: "holdfast-rehearsal", mavenGroup: "org.example.rehearsal" };
const BUILD = `
node scripts/release/names.mjs
git -c user.name=owner -c user.email=owner@example.com commit --quiet --all --no-gpg-sign --message "Use our names"
npm ci --no-audit --no-fund
mkdir ../out
npm pack --pack-destination ../out
for form in wheel jars image chart; do node scripts/release/$form.mjs ../out; done
node scripts/release/executable.mjs ../executable
gpg --batch --passphrase "" --quick-generate-key owner@example.com`;
const PUBLISH = "node scripts/release/publish.mjs ../out";

describe("a release", { skip: unlessPodman }, () => {
  const scratch = mkdtempSync(join(tmpdir(), "holdfast-rehearsal-"));
  const registries = new Registries(join(scratch, "registries"));
  const mavenCache = join(CACHE, "maven");
  /** The files of the clone that users read, with the new names. */
  const texts: Record<string, string> = {};
  let owner: NodeJS.ProcessEnv = {};
  let isPublished = false;

  /** Runs a script in a folder of `scratch`, after saving `files` there. Returns its output. */
  async function run(name: string, script: string, files: object = {}, variables: NodeJS.ProcessEnv = {}) {
    const cwd = join(scratch, name);
    mkdirSync(cwd, { recursive: true });
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), text);
    }
    // The variables of the running npm and test runner would reach those of the project.
    const own = Object.entries(process.env).filter(
      ([name]) => !/^(ACTIONS_|HOLDFAST_|NODE_TEST_|npm_(?!config_registry))/.test(name),
    );
    const env = withRegistryAccess({ ...Object.fromEntries(own), ...variables });
    const { stdout } = await promisify(execFile)("sh", ["-ec", `exec 2>&1\n${script}`], {
      cwd,
      env,
      maxBuffer: 2 ** 26,
    }).catch((error) => assert.fail(`${script}\n${error.stdout.slice(-10_000)}`));
    return stdout;
  }

  function firstExample(page: string, language: string): string {
    assert.ok(isPublished, "Publishing has failed, so an install could find another's package of the same name.");
    return new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\`$`, "m").exec(texts[page])?.[1] ?? assert.fail(page);
  }

  before(async () => {
    await registries.start();
    const names = { ...NAMES, repository: REPOSITORY, image: `${registries.oci}/holdfast` };
    owner = {
      GNUPGHOME: mkdtempSync(join(scratch, "g")),
      PYTHONPATH: registries.python,
      HOLDFAST_PUBLISH_NPM: registries.npm,
      HOLDFAST_PUBLISH_PYPI: registries.pypi,
      HOLDFAST_PUBLISH_MAVEN: registries.portal,
      HOLDFAST_PUBLISH_GO: registries.git,
      HOLDFAST_PUBLISH_IMAGE: names.image,
      HOLDFAST_PUBLISH_CHART: `oci://${registries.oci}/charts`,
      ...{ NPM_TOKEN: TOKEN, TWINE_PASSWORD: TOKEN, MAVEN_TOKEN: TOKEN, MAVEN_ALLOWANCE_MB: "300" },
    };
    await run("clone", `git clone --quiet "${root}" .`);
    await run("clone", BUILD, { "scripts/release/names.json": JSON.stringify(names) }, { GNUPGHOME: owner.GNUPGHOME });
    const guides = ["pytest", "junit", "go", "containers", "kubernetes", "seed-file"].map(
      (name) => `docs/guide/${name}.md`,
    );
    for (const path of ["README.md", "examples/junit/pom.xml", ...guides])
      texts[path] = readFileSync(join(scratch, "clone", path), "utf8");
    // Podman would otherwise build an image of its own.
    process.env.HOLDFAST_TEST_IMAGE = join(
      scratch,
      "out",
      `holdfast-image-${process.arch.replace("x64", "amd64")}.tar`,
    );
  });

  after(async () => {
    await registries.stop();
    if (owner.GNUPGHOME) await run(".", "gpgconf --kill all", {}, owner);
    for (const folder of [scratch, join(mavenCache, ...NAMES.mavenGroup.split("."))])
      rmSync(folder, { recursive: true, force: true });
  });

  test("nothing is sent without an address, or if any form would be rejected", async () => {
    assert.match(await run("clone", PUBLISH), /^Nothing was published/);
    await assert.rejects(
      run("clone", PUBLISH, {}, { ...owner, HOLDFAST_PUBLISH_CHART: "charts" }),
      /must begin with oci/,
    );
    await assert.rejects(run("clone", PUBLISH, {}, { ...owner, NPM_TOKEN: "" }), /id-token: write/);
    await assert.rejects(run("clone", PUBLISH, {}, { ...owner, MAVEN_ALLOWANCE_MB: "15" }), /is 15\..* exemption/);
    assert.equal((await fetch(registries.npm + NAMES.npm)).status, 404);
  });

  test("in a workflow, npm gets the package without a stored token", async () => {
    const { server, url, logins } = await trustingRegistry();
    const workflow = {
      PATH: `${join(await npmPackage("npm@11.5.1"), "node_modules", ".bin")}:${process.env.PATH}`,
      ...{
        GITHUB_ACTIONS: "true",
        ACTIONS_ID_TOKEN_REQUEST_URL: `${url}identity`,
        ACTIONS_ID_TOKEN_REQUEST_TOKEN: "job",
      },
      HOLDFAST_PUBLISH_NPM: url,
    };
    await run("clone", PUBLISH, {}, workflow).finally(() => server.close());
    assert.deepEqual(logins, ["Bearer short-lived"]);
  });

  test("a failed upload holds back only the forms that must follow it", async () => {
    await assert.rejects(
      run("clone", PUBLISH, {}, { ...owner, HOLDFAST_PUBLISH_PYPI: registries.portal }),
      /npm: published\npypi: failed: .*\nimage: published\nchart: published\ngo: published\nmaven: waits for pypi\n/s,
    );
  });

  test("another archive of a published version is rejected", async () => {
    const script = `mkdir ../other\ncp ../out/*.tgz ../other\ntruncate -s +1 ../other/*\n${PUBLISH.replace("../out", "../other")}`;
    const variables = { HOLDFAST_PUBLISH_NPM: registries.npm, NPM_TOKEN: TOKEN };
    await assert.rejects(run("clone", script, {}, variables), /already published, with other contents/);
  });

  test("the same command then publishes every form, with a signature for each file of Maven", async () => {
    assert.equal((await run("clone", PUBLISH, {}, owner)).match(/: published$/gm)?.length, 6);
    rmSync(join(scratch, "clone"), { recursive: true });
    isPublished = true;
    const files = readdirSync(registries.maven, { recursive: true }).filter((path) => /\.(jar|pom)$/.test(`${path}`));
    assert.equal(files.length, 10, files.join("\n"));
    await run("registries/maven", files.map((path) => `gpg --verify ${path}.asc ${path}`).join("\n"), {}, owner);
  });

  test("npm installs the package, and the README's test passes", async () => {
    const files = {
      "package.json": "{}",
      ".npmrc": `${NAMES.npm.split("/")[0]}:registry=${registries.npm}`,
      "first.test.mjs": firstExample("README.md", "js"),
    };
    const output = await run("node", `npm install --save-dev ${NAMES.npm}\nnode --test --test-reporter=tap`, files);
    assert.match(output, /^# pass 1$/m);
  });

  test("pip installs the wheel, and the guide's first test passes", async () => {
    const script = `python3 -m venv .venv\nPATH=$PWD/.venv/bin\npip install ${NAMES.pypi} pytest confluent-kafka\npytest`;
    const files = { "test_first.py": firstExample("docs/guide/pytest.md", "python") };
    assert.match(await run("python", script, files, { PIP_INDEX_URL: `${registries.pypi}simple` }), /\b1 passed\b/);
  });

  test("Maven finds the jars by one coordinate, and the guide's first test passes", async () => {
    const repository = `<repositories><repository><id>own</id><url>file://${registries.maven}</url></repository></repositories>`;
    const files = {
      "pom.xml": texts["examples/junit/pom.xml"].replace("<dependencies>", `${repository}$&`),
      "src/test/java/shop/FirstTest.java": firstExample("docs/guide/junit.md", "java"),
    };
    const script = `mvn --batch-mode --strict-checksums -Dmaven.repo.local=${mavenCache} test`;
    const output = await run("java", script, files, { XDG_CACHE_HOME: join(scratch, "cache") });
    assert.match(output, /Tests run: 1, Failures: 0, Errors: 0, Skipped: 0/);
  });

  test("Go gets the module, and the guide's first test passes with the executable", async () => {
    const module = `${REPOSITORY.replace("https://", "")}/bindings/go`;
    const output = await run(
      "go",
      `go mod init shop\ngo get ${module}@v${version}\ngo test -v .`,
      { "first_test.go": firstExample("docs/guide/go.md", "go") },
      {
        PATH: `${join(scratch, "executable")}:${process.env.PATH}`,
        XDG_CACHE_HOME: join(scratch, "cache"),
        ...{ GOPROXY: "direct", GONOSUMDB: module, GOMODCACHE: join(scratch, "modules"), GOFLAGS: "-modcacherw" },
        GIT_ALLOW_PROTOCOL: "file",
        GIT_CONFIG_COUNT: "1",
        GIT_CONFIG_KEY_0: `url.file://${registries.git}.insteadOf`,
        GIT_CONFIG_VALUE_0: REPOSITORY,
      },
    );
    assert.match(output, /^--- PASS: TestRecordSurvivesItsLeader/m);
  });

  describe("the image", () => {
    const podman = new Podman();

    test("is pulled by the guide's example of one node, and has its health check", async () => {
      await podman.command("rmi", "--all");
      await podman.run(registries.ociCommand).untilLogged("listening on");
      const [example] = /^docker run -d --name kafka[^`]+/m.exec(texts["docs/guide/containers.md"]) ?? assert.fail();
      writeFileSync(join(podman.folder, "seed.json"), firstExample("docs/guide/seed-file.md", "json"));
      const script = example
        .replace("docker run", "podman run --tls-verify=false")
        .replaceAll("docker exec", "podman exec");
      assert.match(await podman.run(["sh", "-ec", script]).output(), /Alice/);
      await podman.untilHealthy("kafka");
    });
  });

  test("Helm installs the chart, whose pods pull the image, and `helm test` passes", async (context) => {
    const node = new KubernetesNode();
    context.after(() => node.stop());
    await node.start();
    await node.spawn(registries.ociCommand).untilLogged("listening on");
    const values = node.save("values.yaml", firstExample("docs/guide/kubernetes.md", "yaml"));
    const chart = [`oci://${registries.oci}/charts/holdfast`, `--version=${version}`, "--plain-http"];
    await node.run("helm", "install", "holdfast", ...chart, "--values", values, "--wait", TIMEOUT);
    assert.match(await node.run("helm", "test", "holdfast", "--logs", TIMEOUT), /written at/);
  });
});
