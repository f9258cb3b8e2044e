import assert from "node:assert/strict";
import { test } from "node:test";
import { codeOnly, filesBelow, read } from "./source.ts";

const files = filesBelow("test/browser", /\.ts$/);

/** Calls of Playwright that read the page once. */
const SINGLE_READ =
  /\.(count|title|textContent|innerText|innerHTML|inputValue|getAttribute|all(TextContents|InnerTexts)|is(Visible|Hidden|Checked|Enabled|Disabled|Editable))\(/;

/** Returns the lines of the assertions that read the page once, directly or through a constant. */
function assertionsThatReadOnce(text: string): number[] {
  const code = codeOnly(text);
  const constants = [...code.matchAll(/\bconst (\w+) = (\(?await [^;]*);/g)].filter(([, , value]) =>
    SINGLE_READ.test(value),
  );
  return [...code.matchAll(/\bassert\.\w+\(\s*(\w*)[^;]*;/g)]
    .filter(({ 0: statement, 1: subject, index }) => {
      const isNear = (start: number): boolean => start < index && !code.slice(start, index).includes("\n}");
      return SINGLE_READ.test(statement) || constants.some((each) => each[1] === subject && isNear(each.index));
    })
    .map(({ index }) => code.slice(0, index).split("\n").length);
}

test("browser tests assert with `expect`, which waits, instead of reading the page once", () => {
  const example = `assert.equal(\n  await rows.count(), 0);
    const text = (await row.textContent()) ?? "";
    assert.match(text, /tea/);
    await expect(rows).toHaveCount(1);`;
  assert.deepEqual(assertionsThatReadOnce(example), [1, 4]);
  const found = files.flatMap((path) => assertionsThatReadOnce(read(path)).map((line) => `${path}:${line}`));
  assert.deepEqual(found, []);
});

test("every test file that opens pages fails the test during which a page has an error", () => {
  const unchecked = files.filter(
    (path) =>
      path.endsWith(".test.ts") &&
      read(path).includes('"./browser.ts"') &&
      !/^checkPagesAfterEachTest\(\);$/m.test(read(path)),
  );
  assert.deepEqual(unchecked, []);
});
