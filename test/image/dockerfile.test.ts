// Builds the Dockerfile without a network: its base is made from this machine, and npm installs from a cache.
import assert from "node:assert/strict";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import { root, run } from "../package/newcomer.ts";
import { IMAGE, Podman, unlessPodman } from "./podman.ts";

const BUILT = "localhost/built:1";
/** Like Node's slim image, the base has Debian's required packages and Node, but no git, Python or compiler. */
const MAKE_BASE = `
required=$(dpkg-query --show --showformat '\${Package} \${Priority}\\n' | awk '$2 == "required" { print $1 }')
needed=$(apt-cache depends --recurse --installed --important $required libstdc++6 libatomic1 | grep '^[a-z]')
prefix=$(dirname "$(dirname "$1")")
{
  dpkg-query --listfiles $needed | sed -E 's,^/(s?bin|lib|lib64)/,/usr&,'
  find "$2" "$(dirname "$(dirname "$(realpath "$2")")")"
  find /etc/passwd /etc/group /etc/alternatives/awk /usr/bin/awk /var/lib/dpkg
  find "$prefix"/{bin/node,LICENSE,share/doc/node,share/doc/nodejs/copyright} || true
} | grep '^/' > paths
# A newer GCC on this machine may have turned Debian's links to its own libraries.
grep '\\.so' paths | xargs realpath --quiet --canonicalize-missing | sort -u paths - |
  tar --create --file base.tar --no-recursion --ignore-failed-read --files-from -`;
const FILL_CACHE = `
tar --create --directory "$1" package.json package-lock.json test/tools/package.json | tar --extract
npm ci --cache npm-cache --ignore-scripts --no-audit --no-fund`;
/** Prints the modes and owners of our files. Its braces work only if `sh` is bash. */
const LIST = `ls -ldn /tmp /tmp/k* /bitnami /var/lib/{holdfast,kafka/data} /opt/* /etc/{kafka,confluent}/*/ \\
  /usr/bin/{holdfast,kafka-*,nc,cub} | awk '{ print $1, $3, $4, $9 }'`;

describe("the Dockerfile", { skip: unlessPodman }, () => {
  const podman = new Podman();

  before(async () => {
    // The Node that the slow suites run on may come without npm.
    const npm = run(podman.folder, "bash", "-c", "command -v npm").trim();
    run(podman.folder, "bash", "-ec", MAKE_BASE, "bash", process.execPath, npm);
    run(podman.folder, "bash", "-ec", FILL_CACHE, "bash", root);
    const variables = [
      `PATH=${join(process.execPath, "..")}:${join(npm, "..")}:/usr/bin`,
      "npm_config_offline=true",
      "npm_config_cache=/npm-cache",
      `npm_config_registry=${run(podman.folder, "npm", "config", "get", "registry").trim()}`,
    ];
    await podman.command(
      "import",
      ...variables.map((each) => `--change=ENV ${each}`),
      "--change=ENTRYPOINT /false",
      "base.tar",
      "localhost/base:1",
    );
    await podman.command(
      ...["build", "--format=docker", "--layers=false", "--pull=never", "--network=none", `--tag=${BUILT}`],
      ...["--build-arg=BASE=localhost/base:1", `--volume=${podman.folder}/npm-cache:/npm-cache`, root],
    );
  });

  test("its image has the settings, owners and permissions of the released one", async () => {
    const describeImage = async (image: string) => {
      const [{ Config, Healthcheck }] = JSON.parse(await podman.command("image", "inspect", image));
      const { Test, Interval, StartPeriod } = Healthcheck ?? Config.Healthcheck;
      const files = await podman.command("run", "--rm", "--no-healthcheck", "--network=none", image, "sh", "-c", LIST);
      // The base has a PATH and variables of its own.
      const Env = Config.Env.filter((each: string) => !/^(PATH|npm_)/.test(each)).sort();
      return { ...Config, Env, Labels: null, Healthcheck: [Test, Interval, StartPeriod], files };
    };
    assert.deepEqual(await describeImage(BUILT), await describeImage(IMAGE));
  });

  test("its image becomes healthy and serves clients", async () => {
    await podman.command("run", "--detach", "--name=kafka", "--read-only", "--publish=127.0.0.1:9092:9092", BUILT);
    await podman.untilHealthy("kafka");
    await podman.assertServesClients("127.0.0.1:9092");
  });
});
