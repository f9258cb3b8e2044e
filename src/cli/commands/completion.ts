import { Command } from "commander";
import { ExitCode, Failure } from "../../runtime/failure.ts";

export function define(): Command {
  return new Command("completion")
    .description("print a completion script for a shell")
    .argument("<shell>", "bash, zsh or fish")
    .addHelpText(
      "after",
      `
Examples:
  source <(holdfast completion bash)
  holdfast completion fish > ~/.config/fish/completions/holdfast.fish`,
    )
    .action(async (shell: string) => {
      const script = Object.hasOwn(SCRIPTS, shell) ? SCRIPTS[shell] : undefined;
      if (script === undefined)
        throw new Failure(`Unsupported shell: "${shell}".`, "Use bash, zsh or fish.", ExitCode.usage);
      process.stdout.write(script(await collectWords()));
    });
}

interface Words {
  readonly commands: string;
  /** Words that may follow each command: its subcommands or its options. */
  readonly wordsByCommand: readonly (readonly [command: string, words: string])[];
}

/** Collects the completion candidates from the command definitions. */
async function collectWords(): Promise<Words> {
  const { COMMANDS } = await import("../commands.ts");
  const wordsByCommand: [string, string][] = [];
  for (const [name, load] of Object.entries(COMMANDS)) {
    const command = name === "completion" ? null : (await load()).define();
    const subcommands = command?.commands.map((each) => each.name()) ?? ["bash", "zsh", "fish"];
    const options = command?.options.flatMap(({ long }) => (long === undefined || long === null ? [] : [long])) ?? [];
    const found = [...subcommands, ...options];
    if (found.length > 0) wordsByCommand.push([name, found.join(" ")]);
  }
  return { commands: Object.keys(COMMANDS).join(" "), wordsByCommand };
}

const SCRIPTS: Record<string, ((words: Words) => string) | undefined> = {
  bash: ({ commands, wordsByCommand }) => `_holdfast() {
  local words=""
  if [ "$COMP_CWORD" -eq 1 ]; then
    words="${commands}"
  else
    case "\${COMP_WORDS[1]}" in
${wordsByCommand.map(([name, each]) => `      ${name}) words="${each}" ;;`).join("\n")}
    esac
  fi
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _holdfast holdfast
`,
  zsh: ({ commands, wordsByCommand }) => `#compdef holdfast
_holdfast() {
  if (( CURRENT == 2 )); then
    compadd -- ${commands}
  else
    case "$words[2]" in
${wordsByCommand.map(([name, each]) => `      ${name}) compadd -- ${each} ;;`).join("\n")}
    esac
  fi
}
compdef _holdfast holdfast
`,
  fish: ({ commands, wordsByCommand }) =>
    `complete -c holdfast -f -n __fish_use_subcommand -a "${commands}"\n${wordsByCommand
      .map(([name, each]) => `complete -c holdfast -f -n "__fish_seen_subcommand_from ${name}" -a "${each}"\n`)
      .join("")}`,
};
