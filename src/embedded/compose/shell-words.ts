// Splits a script into commands and words. Nothing is run, and whatever a shell would compute stays as it is written.
import type { Variables } from "./interpolation.ts";

const SUBSTITUTION = /\$\((?:[^()]|\([^()]*\))*\)|\$\{[^{}]*\}|`[^`]*`/.source;
const QUOTED = /'[^']*'|"(?:\\.|[^"\\])*"|\\./s.source;
const TOKEN = new RegExp(
  [
    /#[^\n]*|\\\n/.source,
    /(?<redirect>\d?(?:&?>>?&?|<+-?))/.source,
    /(?<end>&&|\|\||[;&|\n)]|\((?!\)))/.source,
    `(?<word>(?:=\\([^()]*\\)|\\(\\)|${SUBSTITUTION}|${QUOTED}|[^\\s;&|()<>])+)`,
  ].join("|"),
  "gs",
);
const PART = new RegExp(`${SUBSTITUTION}|${QUOTED}|\\$\\w+|.`, "gs");
const VARIABLE = /\\([$"\\`\n])|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?:(:?)[-=]([^${}]*))?\}/g;

export interface ShellCommand {
  /** The words with their quotes. */
  readonly words: string[];
  /** The operator before the command, such as "&&". */
  readonly after: string;
  /** The redirection of the output, such as ">>file", if any. */
  output?: string;
}

export function splitCommands(script: string): ShellCommand[] {
  // YAML keeps the line breaks before indented options, although their authors meant one line.
  const text = script
    .replaceAll("\r\n", "\n")
    .replace(/(<<-? *["']?(\w+)\b.*)\n[\s\S]*?^[ \t]*\2$/gm, "$1")
    .replace(/(?<!\\)\n(?=[ \t]*--)/g, " ");
  const commands: ShellCommand[] = [{ words: [], after: "" }];
  let redirect: string | undefined;
  for (const { groups = {} } of text.matchAll(TOKEN)) {
    const last = commands[commands.length - 1];
    if (groups.end !== undefined && last.words.length > 0) commands.push({ words: [], after: groups.end });
    if (groups.word !== undefined && redirect === undefined) last.words.push(groups.word);
    else if (groups.word !== undefined && redirect?.endsWith(">")) last.output ??= redirect + groups.word;
    redirect = groups.redirect;
  }
  return commands.filter(({ words }) => words.length > 0);
}

/** Removes a word's quotes, and replaces the variables that are known. Outside quotes, their values are split. */
export function expandWord(word: string, variables: Variables, splits = true): string[] {
  const replace = (text: string): string =>
    text.replace(VARIABLE, (all, escaped, bare, braced, colon, fallback) => {
      if (escaped !== undefined) return escaped.trim();
      const value = Object.hasOwn(variables, bare ?? braced) ? variables[bare ?? braced] : undefined;
      return (colon && value === "" ? undefined : value) ?? fallback?.replace(/["']/g, "") ?? all;
    });
  const parts = (word.match(PART) ?? []).map((part) => {
    if (part.length === 1) return part;
    if (part[0] === "'") return part.slice(1, -1);
    if (part[0] === '"') return replace(part.slice(1, -1));
    if (part[0] === "\\") return part.slice(1).replace("\n", "");
    const value = replace(part);
    return splits && !isComputed(value) ? value.replace(/\s+/g, "\0") : value;
  });
  return parts
    .join("")
    .split("\0")
    .filter((each) => each !== "" || /["']/.test(word));
}

/** Returns whether only a shell could tell what an expanded word stands for. */
export function isComputed(word: string): boolean {
  return /\$[\w({@*]|`|\{.*(,|\.\.).*\}/.test(word);
}

/** Splits a command as Compose does, which knows only quotes and backslashes. */
export function splitWords(command: string): string[] {
  const words = command.match(new RegExp(`(?:${QUOTED}|\\S)+`, "gs")) ?? [];
  const unescaped = (text: string): string => text.replace(/\\(.)/gs, "$1");
  return words.map((word) =>
    word.replace(new RegExp(QUOTED, "gs"), (part) =>
      part[0] === "'" ? part.slice(1, -1) : unescaped(part[0] === '"' ? part.slice(1, -1) : part),
    ),
  );
}
