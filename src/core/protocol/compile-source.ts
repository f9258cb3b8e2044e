/** Collects generated source code and creates unique variable names. */
export class Source {
  private readonly lines: string[] = [];
  private names = 0;

  add(...lines: string[]): void {
    for (const line of lines) this.lines.push(line);
  }

  name(prefix: string): string {
    this.names += 1;
    return `${prefix}${this.names}`;
  }

  toString(): string {
    return this.lines.join("\n");
  }
}

/**
 * Compiles a function `name(parameters)` from generated source code. `helpers` are the functions
 * that the code calls. The source is derived only from schemas, never from input.
 */
export function compileFunction(
  name: string,
  parameters: string,
  body: Source,
  helpers: Readonly<Record<string, unknown>>,
): unknown {
  const names = Object.keys(helpers);
  // The parentheses make V8 compile the function immediately, instead of parsing it twice.
  const source = `"use strict";\nreturn(function ${name}(${parameters}) {\n${body.toString()}\n})`;
  return new Function(...names, source)(...names.map((each) => helpers[each]));
}
