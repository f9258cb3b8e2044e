// Turns the bundle's files of the everyday commands from modules into scripts, whose compiled code can be cached; see
// docs/decisions/0007-bundle-the-broker-into-one-file.md. No edit moves other code, so the source maps stay valid.
import { isLoadedByCommands, isScript } from "./chunks.mjs";
import { assignedVariables } from "./constants.mjs";

/** The file in dist/lib/chunks that loads the scripts: src/runtime/process/script-loader.ts. */
export const LOADER = "script-loader";

/** Returns the first line of a script. Each name is as long as the syntax that it replaces. */
export function scriptHead(chunk) {
  const names = "$await=$scripts.importFile,$exports=exports,$importMeta=$scripts.metaOf(__filename)";
  return `"use strict";const $scripts=require("${loaderPath(chunk)}"),${names};`;
}

function loaderPath({ isEntry }) {
  return `./${isEntry ? "chunks/" : ""}${LOADER}.cjs`;
}

/**
 * Returns the code of a file in which `$scripts.load` replaces the imports of scripts. It also replaces those of Node's
 * own modules in files for commands. To import such a module, Node reads all of its exports, including those that load
 * further modules: `node:http` loads the whole of `fetch`.
 *
 * @param {string} code
 * @param {{ body: any[] }} program The syntax tree of `code`.
 * @param {{ name: string, isEntry: boolean }} chunk
 * @returns {string}
 */
export function linkScripts(code, program, chunk) {
  const { name } = chunk;
  const isInScript = isScript(name);
  const isLoaded = (path) =>
    isInScript || path.endsWith(".cjs") || (path.startsWith("node:") && isLoadedByCommands(name));
  const edits = [];
  const replace = ({ start, end }, text) => edits.push({ start, end, text });
  visit(program, (node) => {
    if (node.type === "ImportDeclaration" && isLoaded(node.source.value)) replace(node, importText(node));
    else if (node.type === "ImportExpression" && (isInScript || node.source.value?.endsWith(".cjs")))
      replace({ start: node.start, end: node.start + "import".length }, "$await");
    else if (isInScript && node.type === "MetaProperty" && node.meta.name === "import") replace(node, "$importMeta");
    else if (isInScript && node.type.startsWith("Export") && node.type !== "ExportSpecifier")
      replace(node, exportText(node, program));
  });
  if (edits.length === 0) return code;
  const parts = [];
  if (!isInScript) {
    // The first line is an import or a comment, so it has no position in a source.
    parts.push(`import $scripts from "${loaderPath(chunk)}"; const $await = $scripts.importFile;`);
  }
  let end = 0;
  for (const edit of edits.sort((a, b) => a.start - b.start)) {
    parts.push(code.slice(end, edit.start), edit.text);
    end = edit.end;
  }
  return parts.join("") + code.slice(end);
}

function visit(node, action) {
  if (typeof node.type === "string") action(node);
  for (const value of Object.values(node)) if (typeof value === "object" && value !== null) visit(value, action);
}

function importText({ source, specifiers }) {
  const loaded = `$scripts.load(${source.raw})`;
  const isWhole = ({ type, imported }) =>
    type === "ImportNamespaceSpecifier" ||
    (source.value.startsWith("node:") && (imported?.name ?? "default") === "default");
  const members = specifiers
    .filter((each) => !isWhole(each))
    .map(({ imported, local }) => `${imported?.name ?? "default"}: ${local.name}`);
  const wholes = specifiers.filter(isWhole).map(({ local }) => `const ${local.name} = ${loaded};`);
  if (members.length === 0) return wholes.join("") || `${loaded};`;
  return `const { ${members.join(", ")} } = ${loaded};${wholes.join("")}`;
}

/** Importers copy the values, so an exported variable must never change. */
function exportText({ specifiers, declaration, source }, program) {
  if (declaration || source || !specifiers) throw new Error("A script can only export a list of its own variables.");
  const variables = program.body
    .filter(({ type, kind }) => type === "VariableDeclaration" && kind !== "const")
    .flatMap(({ declarations }) => declarations.map(({ id }) => id.name));
  const assigned = assignedVariables(program);
  const changing = specifiers.find(({ local }) => variables.includes(local.name) && assigned.has(local.name));
  if (changing) throw new Error(`The exported variable ${changing.local.name} changes. Export a function instead.`);
  return `Object.assign($exports, { ${specifiers.map(({ local, exported }) => `${exported.name}: ${local.name}`).join(", ")} });`;
}
