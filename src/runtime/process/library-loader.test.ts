import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { load, run } from "./library-loader.js";

let directory: string;
before(() => {
  directory = mkdtempSync(join(tmpdir(), "holdfast-loader-"));
});
after(() => rmSync(directory, { recursive: true }));

function write(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

test("a module gets the same imports as from Node's loader", async () => {
  write("effect.mjs", "const unused=1;");
  write(
    "shared.mjs",
    'const count={n:1},$=2,as="é";export{count as c,$,as as default};\n//# sourceMappingURL=shared.map',
  );
  write("later.mjs", 'import{c as count}from"./shared.mjs";count.n++;export{count};');
  const path = write(
    "main.mjs",
    'import"./effect.mjs";import{$,c as count,default as text}from"./shared.mjs";import*as os from"node:os";' +
      'import path from"node:path";const reimport=(x)=>x;async function all(){const later=import(`./later.mjs`),before=count.n;' +
      'return[$,text,os.EOL,path.sep,import.meta.url,reimport("export{}"),before,(await later).count===count,count.n,' +
      "(await import(`node:os`)).EOL]}export{all};",
  );
  const native = await import(pathToFileURL(path).href);
  assert.deepEqual(await (load(path).all as () => unknown)(), await native.all());
});

test("`load` runs a module once, and `run` every time", () => {
  const path = write("once.mjs", "const value={};export{value};");
  assert.equal(load(path).value, load(path).value);
  assert.notEqual(run(path).value, run(path).value);
});

test("positions in stack traces match the module's file", () => {
  const path = write("throws.mjs", 'import{sep}from"node:path";function fail(){throw new Error(sep)}export{fail};');
  const position = `${path}:1:${readFileSync(path, "utf8").indexOf("new Error") + 1}`;
  assert.throws(load(path).fail as () => void, (error: Error) => error.stack?.includes(position) === true);
});

test("a module can save the code of all loaded modules", () => {
  write("imported.mjs", "export{};");
  run(write("saves.mjs", 'import"./imported.mjs";import.meta.saveCode(`test`);'));
  const files = readdirSync(directory);
  assert.ok(files.includes("imported.mjs.code") && files.includes("saves.mjs.code"), files.join());
});
