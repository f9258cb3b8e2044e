// Records Compose's answers, which needs no engine: node src/embedded/compose/testing/record-answers.ts PROGRAM COUNT
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { ANSWERS, readGenerated } from "./generated-projects.ts";

const [program, count] = process.argv.slice(2);
const lines = Array.from({ length: Number(count) }, (_, index) =>
  readGenerated(index + 1, ({ folder, paths, environment }) => {
    const args = [...paths.flatMap((path) => ["--file", path]), "config", "--format", "json"];
    const env = { ...environment, HOME: folder, DOCKER_HOST: `unix://${folder}/no-docker.sock` };
    const output = execFileSync(program, args, { cwd: folder, env, encoding: "utf8", stdio: "pipe" });
    // The output is a compose file itself, so its dollar signs are doubled.
    return JSON.parse(output.split("$$").join("$")).services;
  }),
);
writeFileSync(ANSWERS, `${lines.join("\n")}\n`);
