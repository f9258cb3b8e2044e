// Reads what a service's Dockerfile adds to its base image.
import { basename, posix, resolve } from "node:path";
import { isFile, type Mount } from "../switching/container-files.ts";
import { type Fields, mappingOf, readText } from "./fields.ts";
import { expandWord, splitCommands, splitWords } from "./shell-words.ts";

export interface BuiltImage {
  base: string;
  folder: string;
  entrypoint: string[];
  command: string[];
  readonly environment: Record<string, string>;
  readonly mounts: Mount[];
  /** The instructions that only a build could follow. */
  readonly unread: string[];
}

/** Returns the last stage of a service's `build`, which is empty if there is no Dockerfile on this machine. */
export function readBuild({ context = "", dockerfile = "Dockerfile", dockerfile_inline, args }: Fields): BuiltImage {
  const path = resolve(String(context), String(dockerfile));
  const text = String(dockerfile_inline ?? (context !== "" && isFile(path) ? readText(path) : ""));
  const variables: Record<string, string> = {};
  let image = stage("");
  for (const [line, instruction, rest] of text
    .replace(/^[ \t]*#.*\n/gm, "")
    .replace(/\\ *\n/g, " ")
    .matchAll(/^[ \t]*(\w+) +(.*)/gm)) {
    const list = rest.startsWith("[") ? (rest.match(/"(\\.|[^"\\])*"/g) ?? []).flatMap(splitWords) : null;
    const known = { ...variables, ...image.environment };
    const all = list ?? (splitCommands(rest)[0]?.words ?? []).flatMap((word) => expandWord(word, known, false));
    const words = all.filter((word) => !word.startsWith("--"));
    const [first = ""] = words;
    const name = instruction.toUpperCase();
    if (name === "FROM") image = stage(first);
    else if (name === "WORKDIR") image.folder = posix.resolve(image.folder, first);
    else if (name === "ENTRYPOINT") image.entrypoint = list ?? ["sh", "-c", rest];
    else if (name === "CMD") image.command = list ?? ["sh", "-c", rest];
    else if (name === "ENV")
      for (const [key, value] of Object.entries(
        first.includes("=") ? mappingOf(words) : { [first]: all.slice(1).join(" ") },
      ))
        image.environment[key] = String(value ?? "");
    else if (name === "ARG")
      for (const [key, value] of Object.entries(mappingOf(words)))
        variables[key] = String(mappingOf(args)[key] ?? value ?? variables[key] ?? "");
    else if (/^(COPY|ADD)$/.test(name) && !/--from|\*|:\/\/|<</.test(rest))
      image.mounts.push(...copies(words, String(context), image.folder));
    else if (/^(RUN|COPY|ADD)$/.test(name) && !/^(chmod|chown|mkdir) [^&;]*$/.test(rest))
      image.unread.push(line.trim());
  }
  return image;
}

function stage(base: string): BuiltImage {
  return { base, folder: "/", entrypoint: [], command: [], environment: {}, mounts: [], unread: [] };
}

function copies(words: readonly string[], context: string, folder: string): Mount[] {
  const target = words[words.length - 1];
  return words.slice(0, -1).map((word) => {
    const source = resolve(context, `./${word}`);
    const isIntoFolder = isFile(source) && /[/.]$|\/(bin|tmp|opt|config|secrets|kafka)$/.test(target);
    return { source, target: posix.resolve(folder, target, isIntoFolder ? basename(source) : "") };
  });
}
