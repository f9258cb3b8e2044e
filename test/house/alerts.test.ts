import assert from "node:assert/strict";
import { test } from "node:test";
import { CAUSE_NAMES, CAUSES } from "../../src/core/server/health/findings.ts";
import { read } from "./source.ts";

const rules = read("deploy/alerts.yml")
  .split("- alert: ")
  .slice(1)
  .map((text) => ({
    name: text.split("\n")[0],
    causes: /cause=~?"(.*?)"/.exec(text)?.[1].split("|") ?? [],
    labels: /labels: \{ (.*) \}/.exec(text)?.[1] ?? "",
    runbook: /runbook: (\S+)/.exec(text)?.[1],
  }));

test("each alert links to a section with its steps, and the runbook has no other section", () => {
  const path = "docs/guide/runbook.md";
  const sections = [...read(path).matchAll(/^## (\w+)\n\n[^#\n]/gm)].map(([, name]) => name);
  assert.deepEqual(
    rules.map(({ name, runbook }) => [name, runbook]),
    sections.map((name) => [name, `${path}#${name.toLowerCase()}`]),
  );
});

test("each alert says whether to wake someone, and at most twelve critical ones do", () => {
  for (const { name, labels } of rules)
    assert.match(labels, /^severity: (critical, wake: "yes"|(critical|warning|info), wake: "no")$/, name);
  assert.ok(rules.filter(({ labels }) => labels.endsWith('"yes"')).length <= 12);
});

test("each cause that a node reports has the alert that the model names, and no rule has another cause", () => {
  const alerted = CAUSE_NAMES.filter((cause) => CAUSES[cause].alert !== null && cause !== "no-controller");
  assert.deepEqual(
    rules.flatMap(({ name, causes }) => causes.map((cause) => `${cause} ${name}`)).sort(),
    alerted.map((cause) => `${cause} ${CAUSES[cause].alert}`).sort(),
  );
});

test("the guides list every cause with its level and its alert", () => {
  const withAlert = [...read("docs/guide/runbook.md").matchAll(/^## (\w+)\n\n(.*)/gm)].flatMap(([, alert, line]) =>
    [...line.matchAll(/`([a-z-]+)` \((\w+)\)/g)].map(([, cause, level]) => `${cause} ${level} ${alert}`),
  );
  const table = /^\| cause \|.*?\n\n/ms.exec(read("docs/guide/monitoring.md"))?.[0] ?? "";
  const withoutAlert = [...table.matchAll(/^\| `([a-z-]+)`/gm)].map(([, cause]) => `${cause} problem none`);
  assert.deepEqual(
    [...withAlert, ...withoutAlert].sort(),
    CAUSE_NAMES.map((cause) => `${cause} ${CAUSES[cause].level} ${CAUSES[cause].alert ?? "none"}`).sort(),
  );
});
