import { after, before, test } from "node:test";
import type { Browser } from "playwright-core";
import { launch } from "../browser.ts";
import { checkPagesAfterEachTest } from "../fixture.ts";
import { CONSOLE_TAB, walkConsole } from "./console-walk.ts";
import { COURSE_TAB, walkCourse } from "./course-walk.ts";
import { Tab } from "./tab.ts";

// Seeded walks through the console and the course. docs/development/walks.md describes them.

const GATE_WALKS = "console:1-4,course:3-4";

let browser: Browser;
let consoleTab: Tab;
let courseTab: Tab;

checkPagesAfterEachTest();
before(async () => {
  browser = await launch();
  consoleTab = await Tab.open(browser, CONSOLE_TAB);
  courseTab = await Tab.open(browser, COURSE_TAB);
});
after(() => browser.close());

for (const walks of (process.env.HOLDFAST_WALKS || GATE_WALKS).split(",")) {
  const [, kind, first, last = first] = /^(console|course):(\d+)(?:-(\d+))?$/.exec(walks) ?? [];
  if (kind === undefined)
    throw new Error(`Invalid HOLDFAST_WALKS: "${walks}". Use a list such as console:7,course:10-19.`);
  for (let seed = Number(first); seed <= Number(last); seed++)
    test(`the ${kind} says only what happened in the walk ${kind}:${seed}`, async (context) => {
      if (kind === "console") context.diagnostic(`${await walkConsole(consoleTab, seed)} steps changed the cluster`);
      else context.diagnostic(`${await walkCourse(courseTab, seed)} steps ended at a recap`);
    });
}
