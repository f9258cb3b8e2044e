import { Command, CommanderError, Help, type Option } from "commander";
import { NewerReleaseError } from "../core/protocol/protocol-error.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { describeRun } from "./command-run.ts";
import { COMMANDS, MEANINGS, SECTIONS } from "./commands.ts";
import { withCommandPrefix } from "./invocation.ts";

const DESCRIPTION = `\
A replicated message broker with Apache Kafka's protocol. Starts a real three-broker cluster in about a second.

New here? Run \`holdfast up\`, open http://127.0.0.1:9080 in a browser, and press Enter there. \
A short story shows how a message survives a crash, and a course follows.`;

const EXAMPLES = `
Examples:
  holdfast                                  three brokers on 9092, 9093, 9094; Ctrl-C stops them
  holdfast up --topic orders:3:3            with a topic
  holdfast exec -- npm test                 run a command with its own cluster
  holdfast produce orders                   send a record for each line of standard input
  holdfast consume orders --from-beginning  read them back
  holdfast trace orders:0@0                 which replicas have the first record, and which groups have read it
  holdfast fault kill 1                     kill broker 1 and see what happens

Exit codes: 0 done, 1 failure, 2 usage, 3 not ready in time, 4 port taken, 5 incomplete read.`;

/**
 * Parses and runs a command line. Throws errors that `describeError` converts to a message and an
 * exit code.
 */
export async function run(words: readonly string[]): Promise<void> {
  const { program, args } = await programFor(words);
  if (process.env.npm_execpath !== undefined && !SELF_CHECKING_COMMANDS.has(args[0])) exitWithPackageManager();
  await program.parseAsync(args, { from: "user" });
}

/**
 * Commands that detect the exit of their parent process themselves, because they must stop their
 * brokers first.
 */
const SELF_CHECKING_COMMANDS: ReadonlySet<string> = new Set(["up", "exec", "chaos"]);
/**
 * Time before the first check of the parent process, in ms. Most commands have finished by then.
 */
const FIRST_CHECK_DELAY_MS = 300;

function exitWithPackageManager(): void {
  setTimeout(async () => {
    const { Starter } = await import("./launch/starter.ts");
    new Starter(() => process.kill(process.pid, "SIGTERM")).watchPackageManager();
  }, FIRST_CHECK_DELAY_MS).unref();
}

/**
 * Returns the parser for a command line, and the arguments to parse. Loads only the commands named
 * in `words`, because the help lists no more than names and summaries. `args` begins with the default
 * command if `words` contains no command.
 */
export async function programFor(words: readonly string[]): Promise<{ program: Command; args: string[] }> {
  const [first] = words;
  const isDefaultCommand =
    first === undefined || (first.startsWith("-") && !["-h", "--help", "-V", "--version"].includes(first));
  const args = isDefaultCommand ? ["up", ...words] : words;
  const wanted = Object.hasOwn(COMMANDS, args[0]) ? [args[0]] : Object.keys(COMMANDS);
  const program = new Command("holdfast")
    .description(DESCRIPTION)
    .version("0.1.0")
    .addHelpText("after", EXAMPLES)
    .enablePositionalOptions()
    .hook("preAction", (_, command) => {
      if (command.options.some(({ long }) => long === "--cluster"))
        describeRun(command, commandPath(command).replace("holdfast ", ""));
    });
  for (const [section, commands] of Object.entries(SECTIONS))
    for (const [name, [summary, load]] of Object.entries(commands))
      if (wanted.includes(name)) {
        const command = args.includes(name) ? (await load()).define() : new Command(name);
        program.addCommand(command.summary(summary).helpGroup(`${section}:`));
      }
  program.commandsGroup("Help:").helpCommand("help [command]", "show a command's options, with examples");
  configureErrors(program);
  program.configureHelp({ optionDescription, subcommandTerm: (command) => command.name() });
  return { program, args: [...args] };
}

/** Returns the parser with all commands loaded. */
export async function wholeProgram(): Promise<Command> {
  return (await programFor(["help", ...Object.keys(COMMANDS)])).program;
}

function commandPath(command: Command): string {
  return command.parent === null ? command.name() : `${commandPath(command.parent)} ${command.name()}`;
}

/** Makes a command and its subcommands exit with the documented code on usage errors. */
function configureErrors(command: Command): void {
  command.exitOverride();
  command.configureHelp({ optionDescription });
  const path = commandPath(command);
  command.configureOutput({
    writeOut: (text) => void process.stdout.write(withCommandPrefix(text)),
    outputError: (text, write) =>
      write((command.parent === null ? suggestByMeaning(text) : text).replace(/^error: /, "holdfast: ")),
  });
  command.showHelpAfterError(`\`${path} --help\` shows all options, with examples.`);
  rejectRepeatedOptions(command);
  for (const each of command.commands) configureErrors(each);
}

function suggestByMeaning(text: string): string {
  return text.replace(
    /^(error: unknown command '(\w+)')(\n\(Did you mean .*\))?/,
    (whole, error: string, word: string) => {
      const meant = Object.keys(MEANINGS).find((command) => MEANINGS[command].includes(word));
      return meant === undefined ? whole : `${error}\n(Did you mean ${meant}?)`;
    },
  );
}

/** Formats an option's description without the empty default of repeatable options. */
function optionDescription(option: Option): string {
  return new Help().optionDescription(option).replace(/ ?\(default: \[\]\)/, "");
}

/**
 * Makes a command reject an option that is given twice, because only one of the values would be
 * used.
 */
function rejectRepeatedOptions(command: Command): void {
  for (const option of command.options) {
    const collects = Array.isArray(option.defaultValue);
    if (!option.required || collects) continue;
    let before: string | null = null;
    command.on(`option:${option.name()}`, (value: string) => {
      if (before !== null)
        throw new Failure(`${option.long} was specified twice (${before}, ${value}).`, "", ExitCode.usage);
      before = value;
    });
  }
}

export interface ReportedError {
  readonly text: string;
  readonly exitCode: ExitCode;
}

/** Returns the message and exit code for an error that a command threw. */
export async function describeError(error: unknown): Promise<ReportedError> {
  // The parser has already printed the help, the version or the usage error.
  if (error instanceof CommanderError)
    return { text: "", exitCode: error.exitCode === 0 ? ExitCode.done : ExitCode.usage };
  if (error instanceof Failure) {
    const advice = error.advice === "" ? "" : `\n${error.advice}`;
    return { text: withCommandPrefix(`holdfast: ${error.message}${advice}\n`), exitCode: error.exitCode };
  }
  if (error instanceof NewerReleaseError) return { text: `holdfast: ${error.message}\n`, exitCode: ExitCode.failure };
  const { mapStackTrace } = await import("../runtime/process/source-positions.ts");
  const stack = mapStackTrace((error as Error)?.stack ?? String(error));
  const text = `holdfast: this is a bug in Holdfast. Please report it.\n${stack}\n`;
  return { text, exitCode: ExitCode.failure };
}
