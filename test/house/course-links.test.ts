import assert from "node:assert/strict";
import { test } from "node:test";
import { FIRST_SCENE, OPENING, PATH, STOPS, type Stop } from "../../src/learn/chapters/path.ts";
import { WAYS, type Way } from "../../src/learn/chapters/ways.ts";
import { filesBelow, read } from "./source.ts";

const CONSOLE = "http://127.0.0.1:9080/";
const GUIDE = "docs/guide/lessons.md";

const stopLink = ({ id, title }: Stop): string => `[${title}](${CONSOLE}${id === FIRST_SCENE ? "" : `?chapter=${id}`})`;
const wayLink = ({ id, name, isTabOnly }: Way): string =>
  `[${name}](${CONSOLE}${isTabOnly ? "tab/#/" : ""}learn?way=${id})`;
const LINKS = [...[OPENING, ...STOPS].map(stopLink), ...WAYS.map(wayLink)];

test("the docs link each chapter and way to learn by its title and its address", () => {
  const wrong = filesBelow("docs", /\.md$/).flatMap((path) =>
    (read(path).match(/\[[^\]]+\]\(http:\/\/127\.0\.0\.1:9080\/[^)]*\b(chapter|way)=[^)]*\)/g) ?? [])
      .filter((link) => !LINKS.includes(link.replace(/\s+/g, " ")))
      .map((link) => `${path}: ${link}`),
  );
  assert.deepEqual(wrong, []);
});

test("the guide to the lessons begins with a link to the story, and lists the whole course in order", () => {
  const guide = read(GUIDE);
  assert.ok(guide.split("\n\n")[1].startsWith(`**[Play the story](${CONSOLE})**`));
  assert.deepEqual(
    LINKS.filter((link) => !guide.includes(link)),
    [],
  );
  for (const [index, { title, stops }] of PATH.entries()) {
    const row = `| ${index + 1}. ${title} | ${stops.map(stopLink).join(" · ")} |`;
    assert.ok(guide.includes(row), `${GUIDE} lacks the row: ${row}`);
  }
});
