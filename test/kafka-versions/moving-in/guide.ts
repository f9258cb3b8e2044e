import assert from "node:assert/strict";
import { read } from "../../house/source.ts";
import type { Deployment } from "./deployment.ts";

const SECTIONS = read("docs/guide/from-apache-kafka.md").split("\n## ");
/** What only chooses the place or the user for a `holdfast` command. */
const WRAPPER = /^(sudo -u kafka|docker compose run --rm --no-deps kafka) /;

export function blocksOf(heading: string, language = "sh"): string[] {
  const section = SECTIONS.find((each) => each.startsWith(`${heading}\n`));
  assert.ok(section, `the guide has no section ${heading}`);
  return [...section.matchAll(/^```(\w+)\n([\s\S]*?)\n```$/gm)].flatMap(([, name, code]) =>
    name === language ? code : [],
  );
}

/** Runs a block of the guide, and returns the outputs of its `holdfast` commands. Each other line needs a stand-in. */
export async function follow(
  deployment: Deployment,
  block: string,
  standIns: Record<string, () => Promise<unknown>> = {},
): Promise<string[]> {
  const outputs: string[] = [];
  for (const line of block.split("\n").map((each) => each.replace(WRAPPER, "").replace(/ +#.*/, ""))) {
    const [, command, counter] = /^holdfast (.*?)( \| wc -l)?$/.exec(line) ?? [];
    if (command !== undefined) {
      const output = await deployment.run(command);
      outputs.push(counter === undefined ? output : String(output.split("\n").length - 1));
    } else if (line.startsWith("export ")) {
      for (const [, name] of line.matchAll(/(\w+)=/g)) assert.ok(name in deployment.environment, name);
    } else {
      assert.ok(line in standIns, `no stand-in for ${line}`);
      await standIns[line]();
    }
  }
  return outputs;
}
