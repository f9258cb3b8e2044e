// Lists the commands that a service would run. They were written for a container, so they are only read.
import { posix } from "node:path";
import { Failure } from "../../runtime/failure.ts";
import type { ContainerFiles } from "../switching/container-files.ts";
import { expandWord, isComputed, type ShellCommand, splitCommands } from "./shell-words.ts";

const MAX_COMMANDS = 20_000;
const MAX_DEPTH = 20;
const MAX_VALUE_LENGTH = 100_000;
const ASSIGNMENT = /^([A-Za-z_]\w*)(\+?)=(.*)$/s;
const SHELL = /^(ba|da|a|z)?sh$|^source$|^\.$/;
/** Words that only precede a command. */
const PREFIX = /^(if|then|elif|else|while|until|do|!|\{|exec|env|nohup|time|export|local|readonly|declare)$/;
const OPENS = /^(if|while|until|for|case|\{)$|\(\)\{$/;
const CLOSES = /^(fi|done|esac|\})$/;

export interface Step {
  /** The program's name, without its folder and without ".sh". */
  readonly program: string;
  readonly words: readonly string[];
  /** Whether it is within a condition, a function or a loop that was not evaluated. */
  readonly isConditional: boolean;
  readonly output: string | undefined;
}

/** Follows shells, mounted scripts, plain variables and `for` loops over plain words. */
export class ScriptSteps {
  readonly steps: Step[] = [];
  /** The environment after the scripts' assignments. A computed value has a "$". */
  readonly variables: Record<string, string>;
  private readonly files: ContainerFiles;
  private folder: string;
  private count = 0;
  private depth = 0;
  /** Number of enclosing blocks that were not evaluated. */
  private blocks = 0;

  constructor(environment: Readonly<Record<string, string>>, files: ContainerFiles, folder: string) {
    this.variables = { ...environment };
    this.files = files;
    this.folder = folder;
  }

  /** Adds a command whose words are expanded. */
  add(words: readonly string[], output?: string): void {
    const [path, ...rest] = words;
    if (path === undefined) return;
    const program = posix.basename(path).replace(/\.sh$/, "");
    const operand = rest.findIndex((word) => !/^[-+]|^pipefail$/.test(word));
    const isWrapper = /^wait-?for/.test(program);
    if (output !== undefined && /jaas/i.test(output) && this.writeLogins(words, output)) return;
    if (program === "cd") this.folder = posix.resolve(this.folder, rest[0] ?? "/");
    else if (program === "timeout") this.add(rest.slice(operand + 1), output);
    else if (isWrapper) this.add(rest.includes("--") ? rest.slice(rest.indexOf("--") + 1) : []);
    else if (SHELL.test(program) && operand >= 0) {
      if (rest.slice(0, operand).some((word) => /^-\w*c/.test(word))) this.read(splitCommands(rest[operand]));
      else this.add(rest.slice(operand), output);
    } else {
      const script = this.scriptAt(path);
      if (script !== null) this.read(splitCommands(script));
      else this.steps.push({ program, words, isConditional: this.blocks > 0, output });
    }
  }

  /** Returns whether the JAAS file's text is known. If not, the file is empty, so that no default user takes its place. */
  private writeLogins([program, ...rest]: readonly string[], output: string): boolean {
    const path = posix.resolve(this.folder, this.expand([output.replace(/^\d?>+/, "")]).join(" "));
    const file = this.files.read(path);
    const isKnown = program === "echo" && this.blocks === 0 && !rest.some((word) => /[$`]/.test(word));
    const text =
      rest[0] === "-e"
        ? rest
            .slice(1)
            .join(" ")
            .replace(/\\[nt]/g, "\n")
        : rest.join(" ");
    this.files.write(path, `${output.includes(">>") && "text" in file ? file.text : ""}${isKnown ? text : ""}\n`);
    return isKnown;
  }

  /** An image's own working directory is not known, so a relative path is also tried in the usual ones. */
  private scriptAt(path: string): string | null {
    const folders = [this.folder, "/home/appuser", "/opt/kafka", "/usr/local/bin", "/usr/bin"];
    const file = folders.map((folder) => this.files.read(posix.resolve(folder, path))).find((each) => "text" in each);
    return file === undefined || /^#!(?!.*sh\b)|\0/.test(file.text) ? null : file.text;
  }

  private read(commands: readonly ShellCommand[]): void {
    this.count += commands.length + 1;
    if (++this.depth > MAX_DEPTH || this.count > MAX_COMMANDS)
      throw new Failure(`its scripts have more than ${MAX_COMMANDS} commands or ${MAX_DEPTH} levels`);
    for (let at = 0; at < commands.length; at++) {
      const { words, after } = commands[at];
      if (words[0] === "exit" && this.blocks === 0 && /^[;\n]?$/.test(after)) break;
      const [first, name, keyword, ...list] = words.slice(leadingWords(words).length);
      const values = first === "for" && keyword === "in" ? this.expand(list) : ["$@"];
      if (values.some((value) => isComputed(value) || value.includes("*"))) {
        this.readCommand(commands[at], commands[at - 1]);
        continue;
      }
      const start = at + 1;
      for (let open = 1; open > 0 && ++at < commands.length;) open += nesting(commands[at].words);
      for (const value of values) {
        this.variables[name] = value;
        this.read(commands.slice(start, at));
      }
    }
    this.depth--;
  }

  private readCommand({ words, after, output }: ShellCommand, previous: ShellCommand | undefined): void {
    const isGuarded =
      leadingWords(words).some((word) => word.endsWith("{")) ||
      (/&&|\|\|/.test(after) && /^(\[+|test)$/.test(previous?.words[0] ?? ""));
    const rest = words.slice(leadingWords(words).length);
    this.blocks += Number(isGuarded);
    while (ASSIGNMENT.test(rest[0] ?? "")) this.assign(rest.shift() as string);
    if (rest[0] === "for" || rest[0] === "read") for (const name of rest.slice(1)) this.variables[name] = `$${name}`;
    else if (!OPENS.test(rest[0] ?? "") && !CLOSES.test(rest[0] ?? "")) this.add(this.expand(rest), output);
    this.blocks = Math.max(0, this.blocks - Number(isGuarded) + nesting(words));
  }

  private assign(word: string): void {
    const [, name, appends, text] = ASSIGNMENT.exec(word) as string[];
    const [value = ""] = expandWord(text, this.variables, false);
    const isKnown = this.blocks === 0 && !appends && !text.startsWith("(") && value.length <= MAX_VALUE_LENGTH;
    this.variables[name] = isKnown ? value : `$${name}`;
    // The command whose output is assigned may change something too.
    const inner = /^"?\$\((?!\()(.*)\)"?$/s.exec(text)?.[1];
    if (inner !== undefined) this.read(splitCommands(inner));
  }

  private expand(words: readonly string[]): string[] {
    return words.flatMap((word) => expandWord(word, this.variables));
  }
}

/** Returns the keywords and the head of a function that precede a command. */
function leadingWords(words: readonly string[]): readonly string[] {
  const isHead = (at: number): boolean =>
    (words[0] === "function" && at < 2) || /^[\w-]*\(\)\{?$/.test(words[at]) || /^\(\)\{?$/.test(words[at + 1] ?? "");
  const end = words.findIndex((word, at) => !PREFIX.test(word) && !isHead(at) && !(at > 0 && /^-\w$/.test(word)));
  return end < 0 ? words : words.slice(0, end);
}

/** Returns the number of blocks that a command opens, minus those that it closes. */
function nesting(words: readonly string[]): number {
  const keywords = words.slice(0, leadingWords(words).length + 1);
  return keywords.filter((word) => OPENS.test(word)).length - keywords.filter((word) => CLOSES.test(word)).length;
}
