import assert from "node:assert/strict";
import { posix } from "node:path";
import { test } from "node:test";
import { filesBelow, importsOf, read } from "./source.ts";

const FOLDERS = ["engine", "parts", "lessons", "stage", "breakdown", "tab", "flow"];

test("each folder of the course's pages imports only from earlier folders", () => {
  const indexOf = (path: string): number => FOLDERS.findIndex((name) => path.startsWith(`src/learn/web/${name}/`));
  const wrong = filesBelow("src/learn/web", /\.tsx?$/).flatMap((path) =>
    importsOf(read(path))
      .filter((target) => indexOf(posix.join(posix.dirname(path), target)) > indexOf(path))
      .map((target) => `${path} imports ${target}`),
  );
  assert.deepEqual(wrong, []);
});
