// Generates compose projects, and reduces a reading of one to the fields that `exec --compose` uses.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { type Fields, fieldsOf, listOf } from "../fields.ts";

/** One line for each seed, from 1: what `docker compose config` made of that project. */
export const ANSWERS: URL = new URL("compose-answers.jsonl", import.meta.url);

// "%" stands for a dollar sign.
const REFERENCES = ["%A", "%{B}x", "%{C:-d}", "%{C-%{A}}", "%{A:+y}%{E+z}", "%%A", "%{D:-%{B:-n}}", "a b", "5 % 3"];
const YAML_VALUES = ["1.50", "010", "1_000", "0x1F", "true", "yes", "''", "", "9223372036854775807", "-1"];
const ENV_VALUES = ["", "a # b", "a#b", "'%A \\n'", '"%A\\n\\"\\%B" # c', '"a\nb"', "  x  ", "a=b:c", "a\\nb"];
const PORTS = [
  '"9092:9092"',
  '"127.0.0.1:%{PORT:-19092}:9093"',
  "9094",
  '"1-2:3-4"',
  '"5:5/udp"',
  '"[::1]:6:7"',
  '{ target: 8, published: "9" }',
  '"127.0.0.1::10"',
];
const VOLUMES = ["./a:/a", "./b:/a:ro", "/c", "/d:/d/", "{ type: bind, source: ./e, target: /e }"];
const COMMANDS = [`sh -c 'a "%%B" \\c'`, `sh -c "a \\"b\\" %{PORT}" d\\ e`, '[a, "%A b"]', "[]"];

export interface GeneratedProject {
  readonly folder: string;
  /** The files to name; none for the default files. */
  readonly paths: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** Writes the project of a seed, and returns the services that `read` finds in it as one line. */
export function readGenerated(seed: number, read: (project: GeneratedProject) => Fields): string {
  let state = seed * 7919;
  const pick = <T>(choices: readonly T[]): T => {
    state = (state * 48_271) % 2_147_483_647;
    return choices[state % choices.length];
  };
  const some = <T>(choices: readonly T[]): T[] => choices.filter(() => pick([true, false]));
  const names = (): string[] => some([..."ABCD"]);
  const envFile = (): string =>
    names()
      .map(
        (name) =>
          `${pick(["", "export ", "# note\n\n"])}${name}${pick(["=", "=", ": ", " = "])}${pick([...ENV_VALUES, ...REFERENCES])}`,
      )
      .join(pick(["\n", "\r\n"]));
  const service = (name: string, first: readonly string[], tags = [""]): string => {
    const mapping = `{ ${names()
      .map((each) => `${each}: ${pick([pick(YAML_VALUES), `"${pick(REFERENCES)}"`])}`)
      .join(", ")} }`;
    const list = `[${names().map((each) => `"${each}${pick(["", `=${pick(REFERENCES)}`])}"`)}]`;
    const fields = some([
      `environment: ${pick(tags)} ${pick([mapping, list])}`,
      `env_file: ${pick(["a.env", "[a.env, b.env]", "[{ path: none.env, required: false }, b.env]"])}`,
      `ports: ${pick(tags)} [${some(some(PORTS))}]`,
      `volumes: ${pick(tags)} [${pick(VOLUMES)}]`,
      `command: ${pick(COMMANDS)}`,
    ]);
    return `  ${name}:\n${[...first, ...fields].map((line) => `    ${line}\n`).join("")}`;
  };
  const tags = ["", "", "!reset", "!override"];
  const parents = ["<<: *base", "<<: [*base, *other]", "extends: { file: sub/base.yaml, service: base }"];
  const files = {
    "compose.yaml": [
      pick(["", "include: [sub/base.yaml]\n"]),
      `x-parts:\n${["base", "other"].map((name) => service(name, [`image: ${name}`]).replace(":", `: &${name}`)).join("")}services:\n`,
      service("a", [pick(parents)]),
      service("b", [pick([...parents, "extends: a"]), ...some(["profiles: [large, other]"])]),
    ].join(""),
    [pick([
      "compose.override.yaml",
      "docker-compose.override.yml",
      "unused.yaml",
    ])]: `services:\n${service("a", ["image: override"], tags)}`,
    "sub/second.yaml": `services:\n${service(pick([..."abc"]), ["image: second"], tags)}`,
    "sub/base.yaml": `services:\n${service("base", ["image: sub"])}`,
    ".env": [envFile(), ...some(["FIRST=7\nPORT=%{FIRST}1", "COMPOSE_PROFILES=large"])].join("\n"),
    ...Object.fromEntries(["a.env", "b.env", "sub/.env", "sub/a.env", "sub/b.env"].map((name) => [name, envFile()])),
  };
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "holdfast-generated-")));
  try {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text.replaceAll("%", "$"));
    }
    const paths = pick([[], ["compose.yaml", "sub/second.yaml"]]).map((name) => join(folder, name));
    const environment = Object.fromEntries(some(names()).map((name) => [name, pick(["", "shell"])]));
    const services = Object.entries(read({ folder, paths, environment })).map(([name, fields]) => [
      name,
      summary(fieldsOf(fields), folder),
    ]);
    return JSON.stringify(Object.fromEntries(services.sort()));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function summary({ image, environment, ports, volumes, command }: Fields, folder: string): Fields {
  const tcp = listOf(ports)
    .map(fieldsOf)
    .filter(({ protocol }) => protocol !== "udp");
  const mounts = listOf(volumes)
    .map(fieldsOf)
    .map(({ source = "", target }) => [
      String(target).replace(/\/$/, ""),
      String(source).replace(folder, ".").replace(/^\w:/, "").replaceAll("\\", "/"),
    ]);
  return {
    image,
    environment: Object.entries(fieldsOf(environment))
      .flatMap(([name, value]) => (value === null ? [] : `${name}=${value}`))
      .sort(),
    ports: [...new Set(tcp.map(({ published = 0, target }) => `${published}:${target}`))].sort(),
    volumes: Object.entries(Object.fromEntries(mounts)).sort(),
    command: listOf(command),
  };
}
