/** What a module gets from its loader. The function stands for `import()`. */
export interface ModuleHost {
  (specifier: string): Promise<unknown>;
  readonly meta: object;
  /** Returns the exports of a module that is imported statically. */
  readonly load: (specifier: string) => unknown;
}

/** The value of a script from `scriptOfModule`. It runs the module, and returns its exports. */
export type ModuleFunction = (host: ModuleHost) => Record<string, unknown>;

const IMPORT = /import(?:\{([^}]*)\}from|\*as ([\w$]+) from| ([\w$]+) from)?("[^"]+");/y;
const EXPORTS = /^export\{([^}]*)\};\s*(?:\/\/# sourceMappingURL=\S+\s*)?$/;

/**
 * Turns a minified ES module, as the bundler writes it, into a script, because V8 lets Node 20 cache
 * the compiled code of scripts only. All code keeps its position, one line further down.
 *
 * Imports become constants, so modules must not import each other in a cycle or reassign their
 * exports. `scripts/library.mjs` checks that for every file of the package.
 */
export function scriptOfModule(file: Buffer): Buffer {
  // One character stands for each byte, so that the positions apply to `file`.
  const text = file.toString("latin1");
  let imports = "";
  let start = 0;
  IMPORT.lastIndex = 0;
  for (let found = IMPORT.exec(text); found !== null; found = IMPORT.exec(text)) {
    const [, names, namespace, byDefault, specifier] = found;
    const target = names === undefined ? (namespace ?? byDefault) : `{${names.replaceAll(" as ", ":")}}`;
    imports += `${target === undefined ? "" : `const ${target}=`}$mport.load(${specifier});`;
    start = IMPORT.lastIndex;
  }
  const last = text.lastIndexOf("export{");
  const exported = EXPORTS.exec(text.slice(last));
  const exports = exported?.[1].replace(/([\w$]+) as ([\w$]+)/g, "$2:$1") ?? "";
  const head = Buffer.from(`(function($mport){"use strict";${imports}\n`, "latin1");
  const body = file.subarray(0, exported === null ? file.length : last);
  const script = Buffer.concat([head, body, Buffer.from(`\nreturn{${exports}}})`, "latin1")]);
  script.fill(" ", head.length, head.length + start);
  for (const { index } of text.matchAll(/\bimport(?:\(|\.meta\b)/g)) script.write("$", head.length + index);
  return script;
}
